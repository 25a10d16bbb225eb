using System.Text.Json.Serialization;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Describes the contents of a backup file.</summary>
/// <param name="PackageVersion">The version of the Debian package that was installed, which may be older than the CLI that made the backup.</param>
/// <param name="Units">The systemd units that were running or enabled.</param>
/// <param name="Links">The symbolic links in the data directory, which are recorded but never created.</param>
internal sealed record BackupManifest(
    int Format, DateTimeOffset CreatedAt, string? PackageVersion, bool IsEmbedded, string[] Roles, string[] Units, BackupEntry[] Entries,
    BackupLink[]? Links = null)
{
    internal const int CurrentFormat = 1;
    internal const string DumpPath = "database.dump";
    internal const string DataPrefix = "data/";
    internal const string SettingsPrefix = "settings/";

    internal bool HasEntry(string path) => Array.Exists(Entries, entry => entry.Path == path);
}

/// <summary>A file in a backup, or a directory if it has no checksum.</summary>
/// <param name="Owner">The user and group, as <c>USER:GROUP</c>.</param>
internal sealed record BackupEntry(string Path, int Mode, string Owner, string? Sha256);

/// <summary>A symbolic link that a backup left out.</summary>
internal sealed record BackupLink(string Path, string Target);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(BackupManifest))]
internal sealed partial class BackupJsonContext : JsonSerializerContext;
