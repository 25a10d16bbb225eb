using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cavra.Actors.Policy;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Sessions;

/// <summary>
/// Makes the steps of one plan share their equal parts. A rolling update repeats its steps for every wave (ADR 27), so without sharing a plan
/// would hold thousands of copies of the same commands, policy decisions and hosts. Not thread-safe.
/// </summary>
/// <remarks>
/// Values are compared with their own <c>Equals</c>, so interning never changes a step. A member that is not listed here is only not shared.
/// Records compare arrays by reference, so the members of a record are interned before the record.
/// </remarks>
public sealed class PlanInterner
{
    private readonly HashSet<object> _values = [];
    private readonly HashSet<object[]> _arrays = new(new SameItemsComparer());

    /// <summary>Returns a step with the same content that shares its parts with the steps that were interned before it.</summary>
    public PlannedStep InternStep(PlannedStep step) => step with
    {
        Command = InternCommand(step.Command),
        WorkingDirectory = Intern(step.WorkingDirectory),
        Rollback = step.Rollback is not { } rollback ? null
            : Intern(rollback with { Command = InternCommand(rollback.Command), Conditions = InternArray(rollback.Conditions) }),
        Credentials = InternArray(step.Credentials),
        Expect = Intern(step.Expect),
        Writable = InternArray(step.Writable),
        Network = InternArray(step.Network),
        Targets = InternArray(step.Targets),
        LockedTargets = InternArray(step.LockedTargets),
        ActionBudget = Intern(step.ActionBudget),
        SandboxProfile = Intern(step.SandboxProfile),
        Decision = InternDecision(step.Decision),
        RollbackDecision = step.RollbackDecision is { } decision ? InternDecision(decision) : null,
        ApprovalPolicy = Intern(step.ApprovalPolicy),
        Quorum = Intern(step.Quorum),
        Connector = Intern(step.Connector),
        Target = step.Target is PlannedHosts group ? Intern(new PlannedHosts(InternArray(group.Hosts, InternHost))) : step.Target,
        Rollout = Intern(step.Rollout),
        Services = InternArray(step.Services),
        Outputs = InternArray(step.Outputs),
        Omitted = Intern(step.Omitted),
        Files = InternArray(step.Files),
        Keep = InternArray(step.Keep),
        Description = Intern(step.Description),
        Wave = step.Wave is { } wave ? Intern(wave with { Group = Intern(wave.Group), Hosts = InternArray(wave.Hosts) }) : null,
        Repeat = step.Repeat is { } repeat ? repeat with { Hosts = InternArray(repeat.Hosts) } : null,
        Become = Intern(step.Become),
        Guard = Intern(step.Guard),
        SourceRunbooks = InternArray(step.SourceRunbooks),
        HostChange = step.HostChange is { } change ? Intern(change with { Items = InternArray(change.Items) }) : null,
    };

    // JSON from a damaged frame can contain null for a required member. The code that validates the step reports it.
    private StepCommand InternCommand(StepCommand command) => command is null ? command! : Intern(command with { Argv = InternArray(command.Argv) });

    private PolicyDecision InternDecision(PolicyDecision decision) => decision is null ? decision!
        : Intern(decision with { Rules = InternArray(decision.Rules), Reason = Intern(decision.Reason), Revision = Intern(decision.Revision) });

    private PlannedHost InternHost(PlannedHost host) => host is null ? host! : Intern(host with
    {
        Name = Intern(host.Name),
        User = Intern(host.User),
        KeyCredential = Intern(host.KeyCredential),
        HostKeys = InternArray(host.HostKeys),
        Jump = host.Jump is { } jump ? InternHost(jump) : null,
    });

    private T Intern<T>(T value) where T : class?
    {
        if (value is null) return value;
        if (_values.TryGetValue(value, out var known)) return (T)known;
        _values.Add(value);
        return value;
    }

    // Default and empty arrays stay distinct, because JSON omits only the former.
    private ImmutableArray<T> InternArray<T>(ImmutableArray<T> items, Func<T, T>? internItem = null) where T : class
    {
        if (items.IsDefaultOrEmpty) return items.IsDefault ? items : [];
        var interned = new T[items.Length];
        for (var index = 0; index < interned.Length; index++)
            interned[index] = internItem is null ? Intern(items[index]) : internItem(items[index]);
        if (_arrays.TryGetValue(interned, out var known)) interned = (T[])known;
        else _arrays.Add(interned);
        return ImmutableCollectionsMarshal.AsImmutableArray(interned);
    }

    private sealed class SameItemsComparer : IEqualityComparer<object[]>
    {
        public bool Equals(object[]? x, object[]? y) =>
            x!.GetType() == y!.GetType() && new ReadOnlySpan<object>(x).SequenceEqual(y, ReferenceEqualityComparer.Instance);

        public int GetHashCode(object[] obj)
        {
            var hash = default(HashCode);
            foreach (var item in obj) hash.Add(RuntimeHelpers.GetHashCode(item));
            return hash.ToHashCode();
        }
    }
}
