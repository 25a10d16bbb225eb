using System.Text.Json.Nodes;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Notifications;

namespace Cavra.Actors.Application.Notifications;

/// <summary>Stores a channel's settings as one encrypted value. All are encrypted, because a header or an address can be secret too.</summary>
public sealed class ChannelSecretStore(SealedValueService values)
{
    public static byte[] Serialize(IReadOnlyDictionary<string, string> settings) =>
        Encoding.UTF8.GetBytes(new JsonObject(settings.Select(s => KeyValuePair.Create(s.Key, (JsonNode?)s.Value))).ToJsonString());

    /// <exception cref="SealedValueException">No encryption key is available.</exception>
    public Task<bool> TryAddAsync(NotificationChannel channel, byte[] settings) => values.TryAddValueAsync(GetSealedName(channel), settings);

    public Task RemoveAsync(NotificationChannel channel) => values.RemoveUpToVersionAsync(GetSealedName(channel));

    /// <exception cref="SealedValueException">The value is missing, or this server cannot decrypt it.</exception>
    public async Task<IReadOnlyDictionary<string, string>> LoadAsync(NotificationChannel channel, CancellationToken cancellationToken)
    {
        using var value = await values.LoadAndDecryptAsync(GetSealedName(channel), cancellationToken);
        using var settings = JsonDocument.Parse(value.Memory);
        return settings.RootElement.EnumerateObject().ToDictionary(s => s.Name, s => s.Value.GetString()!, StringComparer.Ordinal);
    }

    private static SealedValueName GetSealedName(NotificationChannel channel) =>
        new(channel.Tenant.Value, SealedValueKinds.NotificationChannel, channel.SecretId, "", 1);
}
