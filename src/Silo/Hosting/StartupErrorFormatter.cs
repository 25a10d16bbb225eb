using System.Net.Sockets;
using System.Security.Cryptography;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Storage;
using Microsoft.AspNetCore.Connections;

namespace Cavra.Actors.Silo.Hosting;

/// <summary>Turns startup failures into messages that name the setting to change.</summary>
public static class StartupErrorFormatter
{
    /// <summary>Returns the message, or null for an unexpected error whose stack trace should be shown.</summary>
    /// <param name="error">The failure.</param>
    /// <param name="settings">The settings, or null if they have not been read yet.</param>
    public static string? FormatError(Exception error, ServerSettings? settings) => error switch
    {
        SettingException or VaultSettingException or PolicyDataException => error.Message,
        StorageStartException storage => $"{storage.Message} ({storage.Code})",
        SealedValueException secret => $"{secret.Message} ({secret.Code})",
        IOException { InnerException: AddressInUseException } or AddressInUseException => ExplainPortInUse(error, settings?.Listeners ?? []),
        IOException { InnerException: SocketException cause } => ExplainBindFailure(cause, settings?.Listeners ?? []),
        SocketException cause => ExplainBindFailure(cause, settings?.Listeners ?? []),
        CryptographicException => $"cannot read a key or certificate in {settings?.Data.KeysDirectory}: {error.Message}",
        UnauthorizedAccessException => $"{error.Message} The data directory is set by CAVRA_DATA ({settings?.Data.Root}).",
        InvalidDataException or InvalidOperationException or FormatException or IOException => error.Message,
        _ => null,
    };

    private static string ExplainPortInUse(Exception error, ImmutableArray<ListenerAddress> listeners)
    {
        // Kestrel names the address in its message. Orleans does not, so every configured port is a candidate.
        var namedListeners = listeners.Where(l => error.Message.Contains($":{l.EndPoint.Port}:", StringComparison.Ordinal)).ToList();
        var candidates = namedListeners.Count > 0 ? namedListeners : [.. listeners.Where(l => l.EndPoint.Port != 0)];
        if (candidates.Count == 0) return error.Message;
        return $"port {JoinAlternatives(candidates, l => l.EndPoint.Port)} on {JoinAlternatives(candidates, l => l.EndPoint.Address)} is in use. Stop the process that is "
            + $"using it, or choose another port with {JoinAlternatives(candidates, l => l.PortSetting.VariableName)} (0 selects a free port).";
    }

    // The exception does not identify the listener, so the message lists all of them.
    private static string ExplainBindFailure(SocketException error, ImmutableArray<ListenerAddress> listeners) => error.SocketErrorCode switch
    {
        SocketError.AccessDenied =>
            $"not allowed to listen on port {JoinAlternatives(listeners, l => l.EndPoint.Port)}: ports below 1024 require privileges. Choose another port "
                + $"with {JoinAlternatives(listeners, l => l.PortSetting.VariableName)}.",
        SocketError.AddressNotAvailable =>
            $"{JoinAlternatives(listeners, l => l.EndPoint.Address)} is not an address of this machine. "
            + $"Correct {JoinAlternatives(listeners, l => l.AddressSetting.VariableName)}.",
        _ => $"cannot listen on {JoinAlternatives(listeners, l => l.EndPoint)}: {error.Message}. Check {JoinAlternatives(listeners, l => l.PortSetting.VariableName)}.",
    };

    private static string JoinAlternatives(IEnumerable<ListenerAddress> listeners, Func<ListenerAddress, object> selector) =>
        string.Join(" or ", listeners.Select(selector).Distinct());
}
