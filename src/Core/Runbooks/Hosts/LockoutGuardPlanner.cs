using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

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

    /// <summary>Replaces an undo's guard with a warning if it cannot work. A written rollback saves nothing that a host could put back.</summary>
    public static PlannedStep CheckUndoGuard(PlannedStep step)
    {
        if (step is not { Guard: not null, Rollback: null, Undo: null })
            return step;
        step = step with { Guard = null };
        return LockoutWarning.AppliesTo(step) ? step : step with { Description = $"{step.Description} {LockoutWarning.Text}".TrimStart() };
    }

    /// <summary>Completes a step whose host change is planned.</summary>
    public static PlannedStep AddGuard(PlannedStep step, HostCommandEffects effects, PlanningRequest request)
    {
        if (step is not { Rollback.Automatic: true, HostChange: { } change })
            return step;
        if (!IsGuardedAutomatically(step, change.Items))
            return LoginHome.MayChange(effects.Operations, step.Hosts) ? AddHomeGuard(step, request) : step;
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

    public static void DenyUnsupportedGuards(IEnumerable<PlannedStep> steps, PlanningContext context)
    {
        foreach (var step in steps.Where(step => step.Guard is not null))
        {
            if (FindProblem(step) is { } problem)
                context.Denials[step.Number] = new(Rule, $"The lockout guard cannot cover this step, because {problem}.");
        }
    }

    /// <summary>Such a change needs neither systemd nor root, so a host that lacks them must not refuse it.</summary>
    private static PlannedStep AddHomeGuard(PlannedStep step, PlanningRequest request)
    {
        var hosts = step.Hosts.Select(host => host with
        {
            BecomeMethod = request.Inventory.Get<InventoryHost>()[host.Name].BecomeMethod,
            BecomeCredential = request.Inventory.Get<InventoryHost>()[host.Name].BecomeCredential,
        }).ToImmutableArray();
        var passwords = hosts.Select(host => host.BecomeCredential).OfType<string>()
            .Select(id => new CredentialUse(id, null, (int)StepCredential.MaxTtl.TotalSeconds));
        return step with
        {
            Guard = new(PlannedGuard.DefaultTimeoutSeconds) { IsOptional = true },
            Hosts = hosts,
            Credentials = [.. step.Credentials.UnionBy(passwords, use => use.Id)],
        };
    }

    /// <summary>A step without a rollback counts, because one may be inferred for it.</summary>
    private static bool IsGuardedAutomatically(PlannedStep step, ImmutableArray<HostChangeItem> items) =>
        step is { Connector: StepConnectorRegistry.DefaultWithHosts, Irreversible: false, Rollback: null or { Automatic: true } }
        && (step.Guard is not null || items.Any(AccessFiles.NeedsGuard));

    private static string? FindProblem(PlannedStep step) => step switch
    {
        { Rollback.Automatic: true } or { Undo: not null } => null,
        { Template.Rollback: not null } => "the host would run its rollback without the outputs of steps",
        _ when step.Terminal is { Line.ReceivesState: true } || !StepShellState.GetVariables(step, null, isRollback: true).IsEmpty =>
            "the host would run its rollback without shell variables",
        { Files.IsDefaultOrEmpty: false } => "the host would run its rollback without the step's files",
        _ when step.Credentials.Any(credential => credential.Env is not null) => "the host would have to store the step's credentials",
        _ => null,
    };
}
