using System.Net.Sockets;
using System.Security.Cryptography;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Storage;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosting;
using Microsoft.AspNetCore.Connections;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Says in plain words why the host did not start, and which setting helps.</summary>
internal static class StartProblem
{
    /// <summary>The explanation; null when it is a fault of ours, whose trace is wanted.</summary>
    public static string? Explain(Exception e, ApiSettings? settings) =>
        e switch
        {
            SettingException or StorageStartException or PolicyDataException or AgentStartException => e.Message,
            SealedValueException secret => $"{secret.Message} ({secret.Code})",
            AgentServerException refusal =>
                $"the cluster refuses worker {settings?.Host} ({refusal.Code}): {refusal.Message} Each host with the role worker needs a name of its own: CAVRA_HOST.",
            IOException { InnerException: AddressInUseException } or AddressInUseException => Busy(e, settings),
            IOException { InnerException: SocketException cause } => Refused(cause, settings),
            SocketException cause => Refused(cause, settings),
            CryptographicException => $"a key or certificate under {settings?.Data.Keys} cannot be read: {e.Message}",
            UnauthorizedAccessException => $"{e.Message} The data directory is CAVRA_DATA ({settings?.Data.Root}).",
            InvalidDataException or InvalidOperationException or FormatException or IOException => e.Message,
            _ => null,
        };

    // Kestrel passes on what it does not know as the system said it.
    private static string Refused(SocketException error, ApiSettings? settings) =>
        error.SocketErrorCode switch
        {
            SocketError.AccessDenied =>
                $"not allowed to listen on port {settings?.ApiPort} or {settings?.AgentPort}: ports below 1024 need rights. Choose others with CAVRA_API_PORT and CAVRA_AGENT_PORT.",
            SocketError.AddressNotAvailable =>
                $"{settings?.ApiAddress} or {settings?.AgentAddress} is no address of this machine. Correct CAVRA_API_ADDRESS or CAVRA_AGENT_ADDRESS.",
            _ => $"the ports {settings?.ApiPort} and {settings?.AgentPort} cannot be listened on: {error.Message}.",
        };

    private static string Busy(Exception e, ApiSettings? settings)
    {
        var text = e.Message + (e.InnerException?.Message ?? "");
        var setting =
            settings is not null && text.Contains($":{settings.AgentPort}", StringComparison.Ordinal) ? "CAVRA_AGENT_PORT" : "CAVRA_API_PORT";
        var port = setting == "CAVRA_AGENT_PORT" ? settings!.AgentPort : settings?.ApiPort;
        return $"port {port} on 127.0.0.1 is in use. Stop what listens there, or choose another port with {setting} (0 takes a free one).";
    }
}
