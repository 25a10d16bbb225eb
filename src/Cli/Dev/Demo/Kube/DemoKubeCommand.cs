using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Hosts;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Dev.Demo.Kube;

/// <summary>Implements <c>cavra demo kube</c>.</summary>
internal static class DemoKubeCommand
{
    private const string ClusterName = "demo";
    private const string CredentialId = "cred-demo-kube";

    internal static Command Create(CliContext context)
    {
        var remove = new Option<bool>("--remove") { Description = "Stop the demo cluster and remove it from the inventory" };
        var environment = HostCommands.CreateEnvironmentOption("Environment for the cluster (default: dev for a new cluster, unchanged for an existing one)");
        environment.AcceptOnlyFromAmong("dev", "staging", "prod");
        var serve = new Option<string?>(DemoKubeLauncher.ServeOption) { Hidden = true };
        var command = new Command("kube", "Start a local Kubernetes control plane with simulated nodes and add it to the inventory")
        {
            remove,
            environment,
            serve,
        };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(async (parsed, cancellationToken) =>
        {
            if (parsed.GetValue(serve) is { } folder) await DemoKubeControlPlane.RunAsync(context, new(folder), cancellationToken);
            else if (parsed.GetValue(remove)) await RemoveAsync(context, cancellationToken);
            else await StartAsync(context, parsed.GetValue(environment), cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }

    private static async Task StartAsync(CliContext context, string? environment, CancellationToken cancellationToken)
    {
        var data = ApiConnectionSettings.FindDataDirectory(context);
        var cavra = context.CommandName;
        var printer = new CliOutputPrinter(context, isJson: false);
        DemoKubePrograms.EnsureInstalled(context);
        using var api = DemoInventoryClient.CreateApiClient(data)
            ?? throw new CliFailureException($"Cavra is not running. Run `{cavra} up`, then try again.");
        var existing = await FindClusterAsync(api.Client, cancellationToken);
        if (existing is { } other && other.Credential != CredentialId)
            throw new CliFailureException(
                $"demo_name_taken: The inventory already has a cluster named {ClusterName}. Remove it with {cavra} kube remove {ClusterName}.");
        environment ??= existing?.Environment ?? "dev";
        var files = await DemoKubeLauncher.StartAsync(context, data, cancellationToken);
        await RegisterAsync(api.Client, files, environment, cancellationToken);

        var environmentOption = environment == "dev" ? "" : $" --env {environment}";
        printer.PrintLine($"The cluster {ClusterName} ({environment}) is running at {files.ReadAddress()}.");
        printer.PrintLine("The cluster has a sample deployment, 'web', in the 'shop' namespace. The two nodes are simulated, so no containers run.");
        printer.PrintLine("");
        printer.PrintLine("Try:");
        printer.PrintLine($"  {cavra} run start rb-kube-scale --ticket KUBE-1 --input replicas=4{environmentOption} --watch");
        printer.PrintLine($"  {cavra} run start rb-kube-release --ticket KUBE-2 --input tag=broken{environmentOption} --watch");
        printer.PrintLine($"  kubectl --kubeconfig {files.Kubeconfig} get deployments");
        printer.PrintLine($"To remove the cluster, run {cavra} demo kube --remove");
    }

    private static async Task RegisterAsync(CavraClient client, DemoKubeFiles files, string environment, CancellationToken cancellationToken)
    {
        using var token = new ByteArrayContent(Encoding.ASCII.GetBytes(files.ReadToken())) { Headers = { ContentType = new("application/octet-stream") } };
        await client.Credentials[CredentialId].PutAsync(token, new() { Scope = environment }, cancellationToken);
        var cluster = new KubernetesClusterRequest
        {
            Environment = environment,
            Server = files.ReadAddress(),
            CertificateAuthority = await File.ReadAllTextAsync(files.Certificate, cancellationToken),
            Credential = CredentialId,
            DefaultNamespace = DemoKubeControlPlane.Namespace,
            Labels = [new("site", "demo")],
        };
        await client.KubeClusters[ClusterName].PutAsync(cluster, cancellationToken);
    }

    private static async Task RemoveAsync(CliContext context, CancellationToken cancellationToken)
    {
        var data = ApiConnectionSettings.FindDataDirectory(context);
        var wasRemoved = await DemoKubeLauncher.StopAsync(context, data);
        using var api = DemoInventoryClient.CreateApiClient(data);
        if (api is not null && (await FindClusterAsync(api.Client, cancellationToken))?.Credential == CredentialId)
        {
            await api.Client.KubeClusters[ClusterName].DeleteAsync(cancellationToken);
            await api.Client.Credentials[CredentialId].DeleteAsync(cancellationToken);
            wasRemoved = true;
        }

        await context.Out.WriteLineAsync(wasRemoved ? "cavra: removed the demo cluster" : "cavra: there is no demo cluster");
    }

    // The list is sorted by name and has no filter for it, so read every page.
    private static ValueTask<KubernetesCluster?> FindClusterAsync(CavraClient client, CancellationToken cancellationToken) =>
        client.KubeClusters.ListAsync(cancellationToken).FirstOrDefaultAsync(cluster => cluster.Name == ClusterName, cancellationToken);
}
