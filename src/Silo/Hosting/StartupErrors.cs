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
public static class StartupErrors
{
    /// <summary>Returns the message, or null for an unexpected error whose stack trace should be shown.</summary>
    /// <param name="error">The failure.</param>
    /// <param name="settings">The settings, or null if they have not been read yet.</param>
    public static string? Explain(Exception error, ServerSettings? settings) => error switch
    {
        SettingException or VaultSettingException or StorageStartException or PolicyDataException => error.Message,
        SealedValueException secret => $"{secret.Message} ({secret.Code})",
        IOException { InnerException: AddressInUseException } or AddressInUseException => ExplainPortInUse(error, settings?.Listeners ?? []),
        IOException { InnerException: SocketException cause } => ExplainBindFailure(cause, settings?.Listeners ?? []),
        SocketException cause => ExplainBindFailure(cause, settings?.Listeners ?? []),
        CryptographicException => $"cannot read a key or certificate in {settings?.Data.Keys}: {error.Message}",
        UnauthorizedAccessException => $"{error.Message} The data directory is CAVRA_DATA ({settings?.Data.Root}).",
        InvalidDataException or InvalidOperationException or FormatException or IOException => error.Message,
        _ => null,
    };

    private static string ExplainPortInUse(Exception error, ImmutableArray<Listener> listeners)
    {
        // Kestrel names the address in its message. Orleans does not, so every configured port is a candidate.
        var named = listeners.Where(l => error.Message.Contains($":{l.EndPoint.Port}:", StringComparison.Ordinal)).ToList();
        var candidates = named.Count > 0 ? named : [.. listeners.Where(l => l.EndPoint.Port != 0)];
        if (candidates.Count == 0) return error.Message;
        return $"port {Join(candidates, l => l.EndPoint.Port)} on {Join(candidates, l => l.EndPoint.Address)} is in use. Stop the process that is "
            + $"using it, or choose another port with {Join(candidates, l => l.PortSetting.Variable)} (0 selects a free port).";
    }

    // The exception does not identify the listener, so the message lists all of them.
    private static string ExplainBindFailure(SocketException error, ImmutableArray<Listener> listeners) => error.SocketErrorCode switch
    {
        SocketError.AccessDenied =>
            $"not allowed to listen on port {Join(listeners, l => l.EndPoint.Port)}: ports below 1024 require privileges. Choose another port "
                + $"with {Join(listeners, l => l.PortSetting.Variable)}.",
        SocketError.AddressNotAvailable =>
            $"{Join(listeners, l => l.EndPoint.Address)} is not an address of this machine. "
            + $"Correct {Join(listeners, l => l.AddressSetting.Variable)}.",
        _ => $"cannot listen on {Join(listeners, l => l.EndPoint)}: {error.Message}. Check {Join(listeners, l => l.PortSetting.Variable)}.",
    };

    private static string Join(IEnumerable<Listener> listeners, Func<Listener, object> select) =>
        string.Join(" or ", listeners.Select(select).Distinct());
}
