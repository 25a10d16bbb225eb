using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Kubernetes;

namespace Cavra.Actors.Cli.Kubernetes;

/// <summary>Implements <c>cavra kube</c>, which manages the Kubernetes clusters that steps can use (docs/guides/databases-and-clusters.md).</summary>
internal static class KubeCommands
{
    internal static readonly ResourceCommandFactory<KubernetesCluster> Resource = new("cluster", client => client.KubeClusters);

    internal static Command Create(CliContext context) => new("kube", "Manage the Kubernetes clusters that steps can use")
    {
        KubeAddCommand.Create(context),
        KubeEditCommand.Create(context),
        Resource.CreateListCommand(
            context, "List Kubernetes clusters", $"no clusters; add one with: {CliExecutable.Name} kube add NAME --kubeconfig FILE --environment dev",
            new("CLUSTER", cluster => cluster.Name),
            new("ENVIRONMENT", cluster => cluster.Environment),
            new("SERVER", cluster => cluster.Server),
            new("NAMESPACES", FormatNamespaces),
            new("LABELS", cluster => TargetFormatter.FormatLabels(cluster.Labels))),
        Resource.CreateShowCommand(context, "Show a cluster's connection settings, limits and latest changes", PrintWithChangesAsync),
        CreateCheckCommand(context),
        Resource.CreateCheckedRemoveCommand(
            context, "Remove a cluster, and the credential that `cavra kube add` stored for it", DeleteOwnCredentialAsync),
        KubeRbacCommand.Create(context),
    };

    /// <summary>Returns the ID under which <c>cavra kube add</c> stores a cluster's credential.</summary>
    internal static string GetOwnCredentialId(string cluster) => "kube-cluster-" + cluster;

    internal static void PrintCluster(ApiCommandContext call, KubernetesCluster cluster)
    {
        var authority = cluster.CertificateAuthority.Length > 0 ? "stored with the cluster" : "the worker's trusted CAs";
        call.Printer.PrintFields(
        [
            ("cluster", cluster.Name),
            ("environment", cluster.Environment),
            ("server", cluster.Server),
            ("server name", cluster.TlsServerName),
            ("CA", cluster.WorkerAccount ? "" : authority),
            ("credential", cluster.WorkerAccount ? "the worker's service account" : cluster.Credential),
            ("namespaces", $"{FormatNamespaces(cluster)} (default: {cluster.DefaultNamespace})"),
            ("labels", TargetFormatter.FormatLabels(cluster.Labels)),
            ("impersonate", cluster.Impersonate.ToText()),
            ("helm secrets", cluster.AllowHelmSecrets ? "readable by read-only steps" : "hidden from read-only steps"),
            .. TargetFormatter.ListDetails(KubeClusterFieldDefinitions.Schema.Fields, cluster),
            ("updated", TargetFormatter.FormatUpdate(cluster.UpdatedAt, cluster.UpdatedBy, cluster.Version)),
        ]);
    }

    /// <summary>Deletes the credential that <c>cavra kube add</c> stored for a cluster, unless a cluster still uses it.</summary>
    internal static async Task DeleteOwnCredentialAsync(ApiCommandContext call, KubernetesCluster former)
    {
        var id = former.Credential;
        if (id != GetOwnCredentialId(former.Name))
            return;
        var clusters = await call.Client.KubeClusters.GetAllAsync(new() { Limit = 200, Environment = former.Environment }, call.CancellationToken);
        if (clusters.Items.Any(cluster => cluster.Credential == id))
            return;
        try
        {
            await call.Client.Credentials[id].DeleteAsync(new() { Scope = former.Environment }, call.CancellationToken);
            call.Printer.PrintStatus($"deleted the {former.Environment} value of the credential {id}");
        }
        catch (CliFailureException error) when (error.Code == "not_found")
        {
            // Someone has already deleted it.
        }
    }

    private static string FormatNamespaces(KubernetesCluster cluster) => cluster.Namespaces.Count > 0 ? cluster.Namespaces.ToText() : "all";

    private static Task PrintWithChangesAsync(ApiCommandContext call, KubernetesCluster cluster)
    {
        PrintCluster(call, cluster);
        return TargetChangesPrinter.PrintAsync(call, new() { Cluster = cluster.Name }, $"--cluster {cluster.Name}");
    }

    private static Command CreateCheckCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        var ticket = new Option<string?>("--ticket", "-t") { Description = "Ticket ID for the test run (default: KUBE-CHECK)", HelpName = "ID" };
        var command = new Command(
            "check",
            "Check that a worker can use a cluster\n"
                + "Starts a read-only run that shows the Kubernetes version, the identity that Cavra uses and its permissions in the cluster. Like any other "
                + "run, it waits for approval if the policy requires it.")
        {
            name, ticket,
        };
        return command.WithApiHandler(context, "operator", async call =>
        {
            var request = new KubernetesClusterCheck { TicketId = call.GetValue(ticket) };
            var session = await call.Client.KubeClusters[call.GetValue(name)].Check.PostAsync(request, call.CancellationToken);
            var exitCode = await DoCommand.WatchCommandAsync(call, session, null);
            if (exitCode == ExitCodes.Ok && !call.Printer.IsJson) call.Printer.PrintStatus($"{call.GetValue(name)} is ready to use");
            return exitCode;
        });
    }
}
