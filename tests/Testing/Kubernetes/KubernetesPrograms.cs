using System.Diagnostics;

namespace Cavra.Actors.Testing.Kubernetes;

/// <summary>The exit code and output of a Kubernetes client program.</summary>
public sealed record KubernetesProgramResult(int ExitCode, string Output, string Error);

/// <summary>Finds and runs <c>etcd</c>, <c>kube-apiserver</c>, <c>kube-controller-manager</c>, <c>kubectl</c> and <c>helm</c>.</summary>
public static class KubernetesPrograms
{
    // When the test process dies, the background `read` reaches the end of standard input and kills the server.
    private const string LaunchScript = """exec 3<&0; { read -r _ <&3; kill -9 $$; } & exec "$@" >"$0.log" 2>&1 </dev/null""";
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromMinutes(3);

    /// <summary>
    /// The folder with the programs: <c>CAVRA_TEST_KUBERNETES</c>, or the one that <c>deploy/packages/requirements</c> installed. Null if
    /// Kubernetes is not installed.
    /// </summary>
    public static string? Folder { get; } = FindFolder();

    /// <summary>Why Kubernetes tests cannot run here, or null if they can.</summary>
    public static string? SkipReason => Folder is not null ? null
        : "Kubernetes is not installed. ./cavra test --slow installs it if micromamba is on the PATH; or set CAVRA_TEST_KUBERNETES.";

    /// <summary>Runs a client such as <c>kubectl</c> with a kubeconfig. The client's caches go into the kubeconfig's folder.</summary>
    public static async Task<KubernetesProgramResult> RunAsync(
        string program, string kubeconfigFile, IEnumerable<string> arguments, string input = "")
    {
        var home = Path.GetDirectoryName(kubeconfigFile)!;
        using var process = Process.Start(new ProcessStartInfo(Path.Combine(Folder!, program), arguments)
        {
            WorkingDirectory = home,
            RedirectStandardInput = true,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["KUBECONFIG"] = kubeconfigFile, ["HOME"] = home },
        })!;
        using var deadline = new CancellationTokenSource(ClientTimeout);
        await using var killOnTimeout = deadline.Token.Register(process.Kill);
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        await process.WaitForExitAsync();
        return new KubernetesProgramResult(process.ExitCode, await output, await error);
    }

    /// <summary>Starts a server that logs to <c>PROGRAM.log</c> in the folder and exits with this process, even after a crash.</summary>
    internal static Process StartServer(string program, string folder, IEnumerable<string> arguments) =>
        Process.Start(new ProcessStartInfo("sh", ["-c", LaunchScript, program, Path.Combine(Folder!, program), .. arguments])
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            UseShellExecute = false,
            // Less garbage collection shortens the start.
            Environment = { ["GOGC"] = "300" },
        })!;

    private static string? FindFolder()
    {
        if (Environment.GetEnvironmentVariable("CAVRA_TEST_KUBERNETES") is { Length: > 0 } configured) return Path.GetFullPath(configured);
        const string versionPrefix = "kubernetes_version=";
        var requirements = File.ReadLines(Path.Combine(WorkingCopy.Root, "deploy/packages/requirements"));
        var version = requirements.Single(line => line.StartsWith(versionPrefix, StringComparison.Ordinal))[versionPrefix.Length..];
        var cache = Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } xdgCacheHome
            ? xdgCacheHome
            : Environment.GetEnvironmentVariable("HOME") + "/.cache";
        var folder = Path.Combine(cache, "cavra", "kubernetes-" + version);
        return File.Exists(Path.Combine(folder, "installed")) ? Path.Combine(folder, "bin") : null;
    }
}
