using Cavra.Actors.Wire;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Notifications.Settings;

/// <summary>
/// Reads a notification provider's settings. An empty setting is treated as absent, and an invalid one throws
/// <see cref="NotificationSettingException"/>.
/// </summary>
internal sealed class NotificationFieldReader(IConfigurationSection section) : TextFieldReader
{
    public bool ReadFlag(string name, bool defaultValue = false) => ReadBoolean(name) ?? defaultValue;

    public ushort? ReadPort(string name) => (ushort?)ReadInteger(name, 1, ushort.MaxValue, message: "must be a port number");

    public override void Fail(string field, string message) => throw NotificationConfigReader.CreateSettingException(section, field, message);

    protected override string? FindText(string name) => section[name] is { Length: > 0 } text ? text : null;
}
