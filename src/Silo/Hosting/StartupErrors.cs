using System.Net.Sockets;
using System.Security.Cryptography;
using Cavra.Actors.Credentials.Sealed;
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
        SettingException or StorageStartException or PolicyDataException => error.Message,
        SealedValueException secret => $"{secret.Message} ({secret.Code})",
        IOException { InnerException: AddressInUseException } or AddressInUseException => ExplainPortInUse(error, settings?.Listeners ?? []),
        IOException { InnerException: SocketException cause } => ExplainBindFailure(cause, settings?.Listeners ?? []),
        SocketException cause => ExplainBindFailure(cause, settings?.Listeners ?? []),
        CryptographicException => $"a key or certificate under {settings?.Data.Keys} cannot be read: {error.Message}",
        UnauthorizedAccessException => $"{error.Message} The data directory is CAVRA_DATA ({settings?.Data.Root}).",
        InvalidDataException or InvalidOperationException or FormatException or IOException => error.Message,
        _ => null,
    };

    private static string ExplainPortInUse(Exception error, ImmutableArray<Listener> listeners) =>
        listeners.FirstOrDefault(l => error.Message.Contains($":{l.EndPoint.Port}:", StringComparison.Ordinal)) is { } listener
            ? $"port {listener.EndPoint.Port} on {listener.EndPoint.Address} is in use. "
                + $"Stop what listens there, or choose another port with {listener.PortSetting.Variable} (0 takes a free one)."
            : error.Message;

    // The exception does not identify the listener, so the message lists all of them.
    private static string ExplainBindFailure(SocketException error, ImmutableArray<Listener> listeners)
    {
        string List(Func<Listener, object> select) => string.Join(" or ", listeners.Select(select).Distinct());
        return error.SocketErrorCode switch
        {
            SocketError.AccessDenied =>
                $"not allowed to listen on port {List(l => l.EndPoint.Port)}: ports below 1024 need privileges. "
                + $"Choose another port with {List(l => l.PortSetting.Variable)}.",
            SocketError.AddressNotAvailable =>
                $"{List(l => l.EndPoint.Address)} is not an address of this machine. Correct {List(l => l.AddressSetting.Variable)}.",
            _ => $"cannot listen on {List(l => l.EndPoint)}: {error.Message}. Check {List(l => l.PortSetting.Variable)}.",
        };
    }
}
