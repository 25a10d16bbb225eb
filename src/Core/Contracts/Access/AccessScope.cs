using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Access;

/// <summary>The runbooks and targets of one action.</summary>
/// <param name="Runbooks">The runbook, followed by those that it uses. Empty for an ad hoc command.</param>
/// <param name="Targets">The <see cref="AccessTarget.Key"/> of each target.</param>
[GenerateSerializer, Alias("cavra.access-scope"), Immutable]
public sealed record AccessScope(ImmutableArray<string> Runbooks, ImmutableArray<string> Targets)
{
    private static readonly ConditionalWeakTable<SessionPlan, AccessScope> ByPlan = [];

    /// <inheritdoc cref="SessionPlan.PrivateTo"/>
    [Id(2)] public string? PrivateTo { get; init; }

    /// <summary>Whether any step has <see cref="PlannedStep.HasPrivateOutput"/>.</summary>
    [Id(3)] public bool HasPrivateOutput { get; init; }

    /// <summary>The permission that is needed to start or control a run with this scope.</summary>
    public AccessPermission RunPermission => Runbooks.IsEmpty ? AccessPermission.RunCommands : AccessPermission.RunRunbooks;

    public static AccessScope ForRunbook(string id, params IEnumerable<string> used) => new([id, .. used], []);

    public static AccessScope ForTarget(string kind, string name) => new([], [AccessTarget.CreateKey(kind, name)]);

    /// <summary>Returns a run's scope. An undo has the runbooks of the run that it reverses.</summary>
    public static AccessScope ForPlan(SessionPlan plan) => ByPlan.GetValue(plan, Collect);

    /// <summary>Computes the ID under which the scope is stored.</summary>
    public long ComputeId()
    {
        var text = string.Join('\n', Runbooks.Concat(Targets));
        if (PrivateTo is not null) text += "\0" + PrivateTo;
        if (HasPrivateOutput) text += "\0\0";
        return BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    private static AccessScope Collect(SessionPlan plan)
    {
        var runbooks = plan.Steps.Where(step => !step.SourceRunbooks.IsDefault).SelectMany(step => step.SourceRunbooks)
            .Select(source => source.RunbookId).Prepend(plan.RunbookId)
            .Where(id => id is not (AdHocCommand.RunbookId or PlannedUndo.RunbookId));
        var targets = plan.Steps.SelectMany(step => step.ListTargets()).DistinctBy(target => (target.Kind, target.Name)).Select(target => target.Key);
        return new([.. runbooks.Distinct(StringComparer.Ordinal)], [.. targets.Order(StringComparer.Ordinal)])
        {
            PrivateTo = plan.PrivateTo,
            HasPrivateOutput = plan.Steps.Any(step => step.HasPrivateOutput),
        };
    }
}
