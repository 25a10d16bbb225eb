using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>Which fields of a step fit its connector.</summary>
internal static class ConnectorRules
{
    public static IEnumerable<(string Field, string Message)> Problems(RunbookStep step)
    {
        // An unknown one has been reported by the shape check.
        if (StepConnectorTable.Find(step.Connector) is not { } connector)
            return [];
        var problems = connector.Problems(step)
            .Concat(connector.NeedsHosts ? OfHosts(step, connector) : OfWorker(step)).Concat(OfFolder(step, connector));
        return step.Inventory.IsEmpty || connector.TakesAllHosts ? problems
            : problems.Append(("inventory", "inventory is for playbooks, which need connector: ansible."));
    }

    private static IEnumerable<(string Field, string Message)> OfFolder(RunbookStep step, StepConnector connector)
    {
        if (connector.NeedsFolder && step.Folder is null)
            yield return ("folder", $"A step with connector: {step.Connector} needs folder: what it runs, beside the runbook.");
        if (!connector.NeedsFolder && step.Folder is not null)
            yield return ("folder", $"A step with connector: {step.Connector} takes no folder.");
    }

    private static IEnumerable<(string Field, string Message)> OfHosts(RunbookStep step, StepConnector connector)
    {
        if (step.Hosts.IsEmpty)
            yield return ("hosts", $"A step with connector: {step.Connector} needs hosts.");
        if (!step.Writable.IsEmpty)
            yield return ("writable", "writable names paths of the worker's machine; on other hosts the account's own rights count.");
        if (!step.Network.IsEmpty)
            yield return ("network", "network is what a step reaches from the worker; on other hosts their own network counts.");
        if (!connector.TakesAllHosts && step.Credentials.FirstOrDefault(c => c.Env is null) is { } file)
            yield return ("credentials", $"The credential {file.Id} needs env: on other hosts a step has it as a variable, not as a file.");
    }

    private static IEnumerable<(string Field, string Message)> OfWorker(RunbookStep step)
    {
        if (!step.Hosts.IsEmpty)
            yield return ("hosts", $"A step with connector: {step.Connector} acts on its worker and has no hosts.");
        if ((step.Become ?? step.Rollback?.Become) is not null)
            yield return ("become", "become is for steps on hosts, over SSH: on its worker's machine every step is an ordinary user.");
        if (!step.Services.IsEmpty && step.Connector != "host")
            yield return ("services", "services needs connector: host.");
    }
}
