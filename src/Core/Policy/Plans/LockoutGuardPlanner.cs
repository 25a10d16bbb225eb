using Cavra.Actors.Runbooks.Guards;
using Cavra.Actors.Runbooks.HostChanges;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Gives a lockout guard to automatic rollbacks of <see cref="AccessFiles"/>, and finds the guards that cannot work.</summary>
internal static class LockoutGuardPlanner
{
    private const string Rule = "guard.unsupported";

    /// <summary>Returns the first item that an automatic rollback of the step cannot cover even with a guard, or null.</summary>
    public static HostChangeItem? FindProtectedItem(PlannedStep step, HostCommandEffects effects, ImmutableArray<HostChangeItem> items)
    {
        var isGuarded = IsGuardedAutomatically(step, items);
        var isSavedByRoot = effects.Operations.Any(each => each.Account == "root") && AccessFiles.FindKeyOwner(effects.Operations) is null;
        return items.FirstOrDefault(item => HostPaths.IsProtected(item) && !IsCovered(item));

        bool IsCovered(HostChangeItem item)
        {
            var isUnsafeForRoot = HostPaths.IsBelow(item.Target, "/home") && !ExpandedChangeItems.IsTree(item);
            return isGuarded && AccessFiles.Covers(item) && !(isSavedByRoot && isUnsafeForRoot);
        }
    }

    /// <summary>Completes a step whose host change is planned.</summary>
    public static PlannedStep AddGuard(PlannedStep step, HostCommandEffects effects)
    {
        if (step is not { Rollback.Automatic: true, HostChange: { } change } || !IsGuardedAutomatically(step, change.Items))
            return step;
        var activation = AccessFiles.FindActivation(change.Items, areAllPerformed: !change.IsPartial && !effects.CanSkipOperations);
        // As a saved item, the activation is recorded, so a rollback or an undo repeats it.
        if (activation is not null)
            change = change with { Items = change.Items.Add(new(HostChangeItem.Service, "ssh", activation)) };
        if (!change.IsPartial && AccessFiles.FindKeyOwner(effects.Operations) is { } owner)
            change = change with { Account = owner, Items = change.Items.Add(new("user", owner)) };
        return step with
        {
            Guard = new(step.Guard?.TimeoutSeconds ?? PlannedGuard.DefaultTimeoutSeconds) { Activation = activation },
            HostChange = change with { IsUndoOptional = false },
            Rollback = step.Rollback with { Become = change.Account },
        };
    }

    /// <summary>Denies a step whose guard cannot work, unless policy already denies it.</summary>
    public static PolicyDecision ApplyToDecision(PolicyDecision decision, PlannedStep step, CompileRequest request)
    {
        if (step.Guard is null || decision.Verdict == Verdict.Deny || FindProblem(step, request) is not { } problem)
            return decision;
        var hit = new RuleHit(Rule, $"The lockout guard cannot cover this step, because {problem}.");
        return decision with { Verdict = Verdict.Deny, Rules = [hit], Reason = hit.Reason, TwoKey = false };
    }

    /// <summary>A step without a rollback counts, because one may be inferred for it.</summary>
    private static bool IsGuardedAutomatically(PlannedStep step, ImmutableArray<HostChangeItem> items) =>
        step is { Connector: StepConnectorRegistry.DefaultWithHosts, Irreversible: false, Rollback: null or { Automatic: true } }
        && (step.Guard is not null || items.Any(AccessFiles.NeedsGuard));

    private static string? FindProblem(PlannedStep step, CompileRequest request) => step switch
    {
        _ when !request.CanGuard => "not all servers and workers are upgraded",
        { Rollback.Automatic: true } => null,
        { Template.Rollback: not null } => "the host would run its rollback without the outputs of steps",
        _ when !TerminalStepBinder.GetVariables(step, null, isRollback: true).IsEmpty => "the host would run its rollback without shell variables",
        { Files.IsDefaultOrEmpty: false } => "the host would run its rollback without the step's files",
        _ when step.Credentials.Any(credential => credential.Env is not null) => "the host would have to store the step's credentials",
        _ => null,
    };
}
