using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// Blocks steps from reaching the gateway and reading the worker's key when the worker is a grain client. A step with both would have the
/// access of a cluster member (ADR 13).
/// </summary>
internal static class GatewayAccessRestrictor
{
    // Every sandbox can read the system folders, and connectors can also read the worker's executable and runtime.
    private static readonly string?[] VisibleFolders =
        ["/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32", WorkerExecutable.ProgramFolder, WorkerExecutable.RuntimeFolder];

    /// <summary>Returns the options with the gateway ports blocked and the key file hidden.</summary>
    /// <exception cref="WorkerStartupException">The settings allow access that the sandbox cannot restrict.</exception>
    internal static WorkerAgentOptions ApplyRestrictions(WorkerAgentOptions options, IEnumerable<int> gatewayPorts, string keyFile)
    {
        if (options.HostAccess == HostAccess.Services)
            throw new WorkerStartupException(
                "--host-access services cannot be combined with --transport orleans: a service that a step restarts runs outside the sandbox, "
                    + "where it could read the worker's key and reach the gateway. Use --host-access read, or --transport websocket");
        var key = PrivatePathMasker.ResolveRealPath(keyFile) ?? keyFile;
        // A world-readable key is also exposed in these folders, because the sandbox's `/etc` contains copies of some world-readable files.
        var isWorldReadable = File.Exists(key) && File.GetUnixFileMode(key).HasFlag(UnixFileMode.OtherRead);
        var visible = VisibleFolders.Concat(isWorldReadable ? ["/etc/pki/tls", "/etc/ssl/certs"] : [])
            .OfType<string>().Select(PrivatePathMasker.ResolveRealPath).OfType<string>();
        if (visible.FirstOrDefault(folder => key.StartsWith(folder + "/", StringComparison.Ordinal)) is { } exposedFolder)
            throw new WorkerStartupException(
                $"--key {keyFile} is inside {exposedFolder}, which steps can read. With --transport orleans, keep the key elsewhere, such as /etc/cavra");
        return options with { GatewayPorts = [.. gatewayPorts.Distinct()], PrivatePaths = [.. options.PrivatePaths, keyFile] };
    }
}
