using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications;
using Cavra.Actors.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Notifications;

/// <summary>Adds, replaces and removes a tenant's notification channels.</summary>
public sealed class NotificationChannelEditor(
    IRegistryStore<NotificationChannel> store, INotificationChannelDirectory directory, ChannelSecretStore secrets,
    TimeProvider time)
    : RegistryEditor<NotificationChannel>(store, directory, time, Messages)
{
    private static readonly RegistryMessages Messages = new(
        "a channel", "Channel", NotificationChannel.MaxPerTenant,
        (ApiError.ChannelsFull, $"The limit of {NotificationChannel.MaxPerTenant} notification channels has been reached. Remove one first."),
        "Another request is changing the notification channels. Reload them");

    private readonly INotificationChannelDirectory _directory = directory;

    /// <param name="settings">The secrets and other provider settings by name.</param>
    public async Task<EditResult<NotificationChannel>> PutChannelAsync(
        NotificationChannel requested, IReadOnlyDictionary<string, string> settings, ChangeAuthor author)
    {
        if (IsConfigured(requested.Name, author)) return RefuseConfigured(requested.Name, "Choose another name.");
        var validated = await _directory.ValidateAsync(requested, settings);
        if (validated.Item is null) return validated;
        var content = ChannelSecretStore.Serialize(settings);
        if (content.Length > SecretBuffer.MaxSecretBytes)
            return EditResult<NotificationChannel>.ForInvalidField(
                "settings", $"must have at most {SecretBuffer.MaxSecretBytes} bytes, including the secrets");

        var secretId = $"{requested.Name}/{RandomNumberGenerator.GetHexString(16, lowercase: true)}";
        var channel = validated.Item with { Tenant = author.Actor.Tenant, SecretId = secretId };
        try
        {
            // Store the settings first: a channel without them could send nothing.
            if (!await secrets.TryAddAsync(channel, content))
                return EditResult<NotificationChannel>.FromRefusal(ApiError.VersionConflict, "The encryption key is being rotated. Try again.");
        }
        catch (SealedValueException e)
        {
            return EditResult<NotificationChannel>.FromRefusal(ApiError.CredentialStore, e.Message);
        }

        var result = await PutItemAsync(
            channel.Name, author, "notification_channel.put", (_, _) => new(channel), (_, after) => DescribeSettings(after));
        if (result.Refusal is not null) await secrets.RemoveAsync(channel);
        return result;
    }

    /// <summary>Replaces a channel, and keeps the saved secrets and headers that the request omits.</summary>
    public async Task<EditResult<NotificationChannel>> PutKeepingSecretsAsync(
        NotificationChannel requested, IReadOnlyDictionary<string, string> settings, ChangeAuthor author)
    {
        await _directory.RefreshAsync(CancellationToken.None);
        if (!_directory.GetItems(author.Actor.Tenant).TryGetValue(requested.Name, out var existing))
            return EditResult<NotificationChannel>.FromRefusal(ApiError.NotFound, "The channel was not found.");
        if (author.ExpectedVersion is { } expected && expected != existing.Version)
            return EditResult<NotificationChannel>.FromRefusal(ApiError.VersionConflict, FormatConflictMessage(existing.Name, existing, expected));
        if (requested.Type.Length > 0 && requested.Type != existing.Type)
            return EditResult<NotificationChannel>.ForInvalidField("type", "cannot change while the saved secrets are kept");
        try
        {
            var saved = await secrets.LoadAsync(existing, CancellationToken.None);
            var merged = ChannelSettingRules.KeepSecrets(saved, settings);
            if (merged.Item is null) return new(null, merged.Refusal);

            // Without a version, a concurrent change of the secrets would be reverted.
            return await PutChannelAsync(requested with { Type = existing.Type }, merged.Item, author with { ExpectedVersion = existing.Version });
        }
        catch (SealedValueException e)
        {
            return EditResult<NotificationChannel>.FromRefusal(ApiError.CredentialStore, e.Message);
        }
    }

    /// <summary>Returns null for a channel from the configuration file, or if this server cannot decrypt the settings.</summary>
    public async Task<ChannelSettings?> FindSettingsAsync(TenantId tenant, string name, CancellationToken cancellationToken)
    {
        if (!_directory.GetItems(tenant).TryGetValue(name, out var channel)) return null;
        try
        {
            return ChannelSettingRules.Describe(await secrets.LoadAsync(channel, cancellationToken));
        }
        catch (SealedValueException)
        {
            return null;
        }
    }

    /// <param name="pendingCount">The number of undelivered notifications, which the removal marks as failed.</param>
    public async Task<EditResult<NotificationChannel>> RemoveChannelAsync(string name, int pendingCount, ChangeAuthor author)
    {
        var result = await RemoveItemAsync(name, author, "notification_channel.remove",
            channel => FormattableString.Invariant($"{DescribeSettings(channel)}; {pendingCount} undelivered"));
        return result.Item is null && IsConfigured(name, author) ? RefuseConfigured(name, "Remove it there, and restart the server.") : result;
    }

    private bool IsConfigured(string name, ChangeAuthor author) =>
        _directory.DescribeAll(author.Actor.Tenant).Any(c => c.Version is null && c.Name == name);

    private static EditResult<NotificationChannel> RefuseConfigured(string name, string advice) =>
        EditResult<NotificationChannel>.FromRefusal(
            ApiError.ChannelConfigured, $"Channel {name} is defined in the server's configuration file. {advice}");

    private static string DescribeSettings(NotificationChannel channel)
    {
        (string Label, IEnumerable<string> Values)[] lists =
        [
            ("events", channel.Events), ("environments", channel.Filter.Environments.Select(e => e.ToWireName())),
            ("runbooks", channel.Filter.Runbooks), ("owners", channel.Filter.Owners), ("teams", channel.Teams),
        ];
        return $"{channel.Type} at {channel.Host}"
            + string.Concat(lists.Where(l => l.Values.Any()).Select(l => $"; {l.Label} {string.Join(", ", l.Values)}"));
    }
}
