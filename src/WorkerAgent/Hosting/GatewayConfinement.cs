using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// Keeps steps away from the gateway and from the worker's key when the worker is a grain client. With both, a step would have the access of a
/// cluster member (ADR 13).
/// </summary>
internal static class GatewayConfinement
{
    // Every sandbox shows the system folders, and connectors also see the worker's program and runtime.
    private static readonly string?[] VisibleFolders =
        ["/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32", WorkerBinary.Folder, WorkerBinary.Runtime];

    /// <summary>Returns the options with the gateway ports blocked and the key hidden.</summary>
    /// <exception cref="AgentStartException">The settings allow something that the sandbox cannot confine.</exception>
    internal static AgentOptions Apply(AgentOptions options, IEnumerable<int> gatewayPorts, string keyFile)
    {
        if (options.HostAccess == HostAccess.Services)
            throw new AgentStartException(
                "--host-access services cannot be combined with --transport orleans: a service that a step restarts runs outside the sandbox, "
                    + "where it could read the worker's key and reach the gateway. Use --host-access read, or --transport websocket");
        var key = MachineMasks.Real(keyFile) ?? keyFile;
        // The sandbox's /etc is a copy of some world-readable files.
        var isPublic = File.Exists(key) && File.GetUnixFileMode(key).HasFlag(UnixFileMode.OtherRead);
        var visible = VisibleFolders.Concat(isPublic ? ["/etc/pki/tls", "/etc/ssl/certs"] : [])
            .OfType<string>().Select(MachineMasks.Real).OfType<string>();
        if (visible.FirstOrDefault(folder => key.StartsWith(folder + "/", StringComparison.Ordinal)) is { } shown)
            throw new AgentStartException(
                $"--key {keyFile} is inside {shown}, which steps can read. With --transport orleans, keep the key elsewhere, such as /etc/cavra");
        return options with { GatewayPorts = [.. gatewayPorts.Distinct()], PrivatePaths = [.. options.PrivatePaths, keyFile] };
    }
}
