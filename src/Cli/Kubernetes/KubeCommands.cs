using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Hosts;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Kubernetes;

/// <summary>Implements <c>cavra kube</c>, which manages the Kubernetes clusters that steps can use (docs/guides/kubernetes-clusters.md).</summary>
internal static class KubeCommands
{
    internal static readonly ResourceCommandFactory Resource = new("/api/v1/kube-clusters", "cluster");

    internal static Command Create(CliContext context) => new("kube", "Manage the Kubernetes clusters that steps can use")
    {
        KubeAddCommand.Create(context),
        KubeEditCommand.Create(context),
        Resource.CreateListCommand(
            context, "List Kubernetes clusters", $"no clusters; add one with: {CliExecutable.Name} kube add NAME --kubeconfig FILE --environment dev",
            new JsonTableColumn("CLUSTER", "name"),
            new JsonTableColumn("ENVIRONMENT", "environment"),
            new JsonTableColumn("SERVER", "server"),
            new JsonTableColumn("NAMESPACES", FormatNamespaces),
            new JsonTableColumn("LABELS", HostCommands.FormatLabels)),
        Resource.CreateShowCommand(context, "Show a cluster's connection settings and limits", PrintCluster),
        CreateCheckCommand(context),
        CreateRemoveCommand(context),
        KubeRbacCommand.Create(context),
    };

    /// <summary>Returns the ID under which <c>cavra kube add</c> stores a cluster's credential.</summary>
    internal static string GetOwnCredentialId(string cluster) => "kube-cluster-" + cluster;

    internal static string GetCredentialPath(string cluster, string environment) =>
        $"/api/v1/credentials/{Uri.EscapeDataString(GetOwnCredentialId(cluster))}?scope={Uri.EscapeDataString(environment)}";

    internal static void PrintCluster(ApiCommandContext call, JsonElement cluster)
    {
        var usesWorkerAccount = cluster.GetText("worker_account") == "true";
        var hasAuthority = cluster.GetText("certificate_authority").Length > 0;
        call.Printer.PrintFields(
            ("cluster", cluster.GetText("name")),
            ("environment", cluster.GetText("environment")),
            ("server", cluster.GetText("server")),
            ("server name", cluster.GetText("tls_server_name")),
            ("CA", usesWorkerAccount ? "" : hasAuthority ? "stored with the cluster" : "the worker's trusted CAs"),
            ("credential", usesWorkerAccount ? "the worker's service account" : cluster.GetText("credential")),
            ("namespaces", $"{FormatNamespaces(cluster)} (default: {cluster.GetText("default_namespace")})"),
            ("labels", HostCommands.FormatLabels(cluster)),
            ("impersonate", cluster.GetText("impersonate") == "true" ? "yes" : "no"),
            ("helm secrets", cluster.GetText("allow_helm_secrets") == "true" ? "readable by read-only steps" : "hidden from read-only steps"),
            ("updated", $"{cluster.GetLocalTimeText("updated_at")} by {cluster.GetText("updated_by")}, version {cluster.GetText("version")}"));
    }

    /// <summary>Deletes the credential that <c>cavra kube add</c> stored for a cluster, unless a cluster still uses it.</summary>
    internal static async Task DeleteOwnCredentialAsync(ApiCommandContext call, JsonElement former)
    {
        var (name, environment, id) = (former.GetText("name"), former.GetText("environment"), former.GetText("credential"));
        if (id != GetOwnCredentialId(name))
            return;
        var clusters = await PagedListReader.ReadAllPagesAsync(call, $"{Resource.CollectionPath}?limit=200&environment={environment}");
        if (clusters.GetItems("items").Any(cluster => cluster.GetText("credential") == id))
            return;
        try
        {
            await call.Api.DeleteAsync(GetCredentialPath(name, environment), call.CancellationToken);
            call.Printer.PrintStatus($"deleted the {environment} value of the credential {id}");
        }
        catch (CliFailureException error) when (error.Code == "not_found")
        {
            // Someone has already deleted it.
        }
    }

    private static string FormatNamespaces(JsonElement cluster) =>
        cluster.GetItems("namespaces").Select(ApiJsonExtensions.ToDisplayString).ToList() is { Count: > 0 } names ? string.Join(", ", names) : "all";

    private static Command CreateRemoveCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        var command = new Command("remove", "Remove a cluster, and the credential that `cavra kube add` stored for it") { name };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var cluster = await call.Api.DeleteAsync(Resource.GetResourcePath(call.GetValue(name)), call.CancellationToken);
            var exitCode = call.Printer.PrintResponse(cluster, $"{cluster.GetText("name")} removed");
            await DeleteOwnCredentialAsync(call, cluster);
            return exitCode;
        });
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
            var session = await call.Api.PostAsync(Resource.GetResourcePath(call.GetValue(name)) + "/check", json =>
            {
                if (call.GetValue(ticket) is { } id) json.WriteString("ticket_id", id);
            }, null, call.CancellationToken);
            var exitCode = await DoCommand.WatchCommandAsync(call, session, null);
            if (exitCode == ExitCodes.Ok && !call.Printer.IsJson) call.Printer.PrintStatus($"{call.GetValue(name)} is ready to use");
            return exitCode;
        });
    }
}
