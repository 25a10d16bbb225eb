using System.Net.NetworkInformation;

namespace Cavra.Actors.Testing.Ssh;

/// <summary>Observes the SSH connections from this machine to a test host. The client port identifies a login.</summary>
public static class SshConnectionProbe
{
    /// <summary>A shell command that prints the client port of the connection that it runs over.</summary>
    public const string PrintPortCommand = "set -- $SSH_CONNECTION; echo $2";

    // Shorter than the timeouts after which a worker closes an idle connection by itself.
    private static readonly Poller ClosePoller = new(TimeSpan.FromSeconds(25), TimeSpan.FromMilliseconds(20));

    public static int[] ListClientPorts(string address) =>
    [
        .. IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections()
            .Where(c => c is { State: TcpState.Established, RemoteEndPoint.Port: 22 } && c.RemoteEndPoint.Address.ToString() == address)
            .Select(c => c.LocalEndPoint.Port),
    ];

    public static Task WaitUntilClosedAsync(string address, params int[] ports) => ClosePoller.UntilAsync(
        () => !ListClientPorts(address).Intersect(ports).Any(), $"the SSH connections from ports {string.Join(", ", ports)} to close");
}
