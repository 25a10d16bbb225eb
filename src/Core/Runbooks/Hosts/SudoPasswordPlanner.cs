using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Sudo;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Gives a host's stored password to the steps that call sudo in their own text or in their inspection.</summary>
internal static class SudoPasswordPlanner
{
    public static void AddPasswords(PlanningRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        for (var index = 0; index < steps.Count; index++)
        {
            if (steps[index].Planned is { Connector: StepConnectorRegistry.DefaultWithHosts, Hosts.IsDefaultOrEmpty: false } step && CallsSudo(step))
                steps[index] = (AddPassword(step, request), steps[index].Step);
        }
    }

    public static PlannedStep AddPasswordForInspection(PlannedStep step, PlanningRequest request)
    {
        var inspection = step.Inspection!;
        var usesSudo = !inspection.Accounts.IsEmpty || step.Become is not null || TypedSudoScript.MentionsSudo(step.Command);
        return usesSudo && !inspection.IsForbidden ? AddPassword(step, request) : step;
    }

    public static PlannedStep AddPassword(PlannedStep step, PlanningRequest request)
    {
        if (step.Hosts.All(host => FindPassword(host, request) is null))
            return step;
        var hosts = step.Hosts.Select(host => host with { SudoCredential = FindPassword(host, request) }).ToImmutableArray();
        var passwords = hosts.Select(host => host.SudoCredential).OfType<string>()
            .Select(id => new CredentialUse(id, null, (int)StepCredential.MaxTtl.TotalSeconds));
        return step with { Hosts = hosts, Credentials = [.. step.Credentials.UnionBy(passwords, use => use.Id)] };
    }

    private static bool CallsSudo(PlannedStep step) => step.TestsHost
        || new[] { step.Command, step.Rollback?.Command, step.Preview?.Command, step.HostChange?.Probe?.Command }.Any(TypedSudoScript.MentionsSudo);

    /// <summary>A missing password must not stop a command that sudo allows without one.</summary>
    private static string? FindPassword(PlannedHost host, PlanningRequest request)
    {
        if (host.User == "root" || request.Inventory.Get<InventoryHost>()[host.Name].BecomeCredential is not { } id)
            return null;
        return request.HasCredential(id) ? id : null;
    }
}
