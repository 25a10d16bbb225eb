using System.Net;
using System.Text.Json.Nodes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Kubernetes;

/// <summary>Gives a sandbox what Kubernetes clients need: the proxy, a kubeconfig that points to it, and the client programs.</summary>
internal static class KubernetesSandboxSetup
{
    private const string KubeconfigName = "kubeconfig";
    private const string ProgramFolder = "/run/cavra/bin";
    private const string ArchiveName = "local-files.tar.gz";
    private const string UnpackScript = $"mkdir {LocalFiles.Directory} && "
        + $"tar -xmzf {ConnectorLaunch.CredentialsDirectory}/{ArchiveName} --no-same-owner -C {LocalFiles.Directory} && exec \"$@\"";
    private static readonly string[] ClientPrograms = ["kubectl", "oc", "helm"];

    // This address exists only in the sandbox's network namespace. It is not 127.0.0.1, which the step's own programs may listen on.
    private static readonly IPEndPoint ProxyEndpoint = new(IPAddress.Parse("127.64.43.1"), 6443);

    /// <param name="path">The worker's <c>PATH</c>, which is searched for clients that the sandbox cannot see.</param>
    internal static SandboxRequest AddProxy(SandboxRequest request, PlannedKubeCluster cluster, KubernetesProxy proxy, string? path) => request with
    {
        LoopbackService = new LoopbackService(ProxyEndpoint, listener => KubernetesProxyServer.StartAsync(listener, proxy)),
        Files = [.. request.Files, new ConnectorFile(KubeconfigName, CreateKubeconfig(cluster, ProxyEndpoint))],
        ReadOnlyMounts = [.. request.ReadOnlyMounts, .. ClientPrograms.Select(name => FindClientMount(name, path)).OfType<ReadOnlyMount>()],
        Environment = request.Environment.SetItems(
        [
            new("KUBECONFIG", $"{ConnectorLaunch.FilesDirectory}/{KubeconfigName}"),
            new("PATH", $"{ProgramFolder}:{BubblewrapArgumentBuilder.DefaultSearchPath}"),
            // By default, kubectl keeps both in the work folder, where an earlier step could plant discovery data or default options.
            new("KUBECACHEDIR", "/tmp/.kube-cache"),
            new("KUBERC", "off"),
        ]),
    };

    /// <summary>The sandbox unpacks the archive into its own memory, so the files never reach the worker's disk.</summary>
    internal static SandboxRequest AddLocalFiles(SandboxRequest request, byte[] archive) => request with
    {
        Credentials = [.. request.Credentials, new(ArchiveName, archive)],
        Argv = ["/bin/sh", "-c", UnpackScript, "sh", .. request.Argv],
    };

    /// <summary>Restricts a preview's sandbox to the proxy and to temporary files.</summary>
    internal static SandboxRequest RestrictToDryRun(SandboxRequest request, bool hasWorkFolderCopy) => request with
    {
        Network = [],
        Credentials = [],
        SecretEnvironment = [],
        Writable = [],
        ReadOnlyPaths = [],
        Services = default,
        IsWorkFolderReadOnly = !hasWorkFolderCopy,
    };

    /// <summary>Returns a kubeconfig without credentials. The proxy needs none, because only the step can reach it.</summary>
    internal static string CreateKubeconfig(PlannedKubeCluster cluster, EndPoint proxy)
    {
        return new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "Config",
            ["current-context"] = cluster.Name,
            ["clusters"] = CreateEntry("cluster", new() { ["server"] = $"http://{proxy}" }),
            ["users"] = CreateEntry("user", []),
            ["contexts"] = CreateEntry("context", new() { ["cluster"] = cluster.Name, ["user"] = cluster.Name, ["namespace"] = cluster.DefaultNamespace }),
        }.ToJsonString();

        JsonArray CreateEntry(string kind, JsonObject value) => [new JsonObject { ["name"] = cluster.Name, [kind] = value }];
    }

    /// <summary>
    /// Returns a mount for a client that is installed outside <c>/usr</c>. Scripts, such as the shims of version managers, are skipped
    /// because they cannot work without the rest of their installation.
    /// </summary>
    private static ReadOnlyMount? FindClientMount(string name, string? searchPath)
    {
        var found = (searchPath ?? "").Split(':').Where(Path.IsPathRooted).Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);
        if (found is null)
            return null;
        try
        {
            var path = File.ResolveLinkTarget(found, returnFinalTarget: true)?.FullName ?? found;
            using var file = File.OpenRead(path);
            Span<byte> magic = stackalloc byte[4];
            file.ReadExactly(magic);
            return magic.SequenceEqual("\u007fELF"u8) && !path.StartsWith("/usr/", StringComparison.Ordinal) ? new(path, $"{ProgramFolder}/{name}") : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
