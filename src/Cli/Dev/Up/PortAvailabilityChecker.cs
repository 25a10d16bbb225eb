using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Checks that ports are free before startup, so that the user sees a clear error instead of a stack trace.</summary>
internal static class PortAvailabilityChecker
{
    internal static void EnsurePortIsFree(string setting, int port)
    {
        if (port == 0) return;
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            listener.Stop();
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new CliFailureException(
                $"port {port} is in use by another program. Stop that program, or choose another port: {setting}=0 {CliExecutable.Name} up (0 picks a "
                    + "free port and records it in dev.json)."
            );
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AccessDenied)
        {
            throw new CliFailureException($"you do not have permission to listen on port {port}. Choose a port above 1023: {setting}=...");
        }
    }
}
