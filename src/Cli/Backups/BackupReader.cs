using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Reads a backup file, which is a ZIP archive with a manifest. Only plain files and directories are ever extracted.</summary>
internal sealed partial class BackupReader(ZipArchive archive, BackupManifest manifest) : IDisposable
{
    internal const string ManifestPath = "manifest.json";
    internal const string ManifestChecksumPath = "manifest.sha256";
    private const int MaxTextBytes = 64 << 20;

    internal BackupManifest Manifest => manifest;

    /// <summary>Opens a backup and verifies every name and checksum.</summary>
    internal static BackupReader OpenVerified(string file)
    {
        ZipArchive? archive = null;
        try
        {
            archive = ZipFile.OpenRead(file);
            var text = ReadText(archive, ManifestPath);
            if (Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text))) != ReadText(archive, ManifestChecksumPath))
                throw new InvalidDataException("the manifest does not match its checksum");
            var manifest = JsonSerializer.Deserialize(text, BackupJsonContext.Default.BackupManifest);
            if (manifest is not { Format: BackupManifest.CurrentFormat })
                throw new InvalidDataException("its format is unknown; use the release that made it");
            Verify(archive, manifest);
            return new(archive, manifest);
        }
        catch (Exception error) when (error is InvalidDataException or JsonException)
        {
            archive?.Dispose();
            throw CliFailureException.WithCode("backup_invalid",
                $"{file} is damaged or is not a Cavra backup: {error.Message.TrimEnd('.')}. Nothing was changed.");
        }
    }

    internal string? ReadTextOrNull(string path) => manifest.HasEntry(path) ? ReadText(archive, path) : null;

    /// <summary>Extracts the entries whose path starts with the prefix into an empty directory.</summary>
    internal void Extract(string prefix, string directory)
    {
        foreach (var entry in manifest.Entries.Where(entry => entry.Path.StartsWith(prefix, StringComparison.Ordinal)))
        {
            var path = Path.Combine(directory, entry.Path[prefix.Length..]);
            if (entry.Sha256 is null) Directory.CreateDirectory(path);
            else ExtractFile(entry.Path, path);
            File.SetUnixFileMode(path, (UnixFileMode)entry.Mode);
        }
    }

    internal void ExtractFile(string name, string path)
    {
        using var source = archive.GetEntry(name)!.Open();
        using var target = BackupWriter.CreatePrivateFile(path);
        source.CopyTo(target);
        target.Flush(flushToDisk: true);
    }

    public void Dispose() => archive.Dispose();

    private static void Verify(ZipArchive archive, BackupManifest manifest)
    {
        HashSet<string> directories = [BackupManifest.DataPrefix, BackupManifest.SettingsPrefix];
        HashSet<string> paths = [];
        foreach (var entry in manifest.Entries)
        {
            if (entry is null || !paths.Add(entry.Path) || !IsAllowed(entry, directories))
                throw new InvalidDataException($"the entry '{entry?.Path}' is not allowed");
            if (entry.Sha256 is null)
            {
                directories.Add(entry.Path + "/");
                continue;
            }

            using var content = (archive.GetEntry(entry.Path) ?? throw new InvalidDataException($"{entry.Path} is missing")).Open();
            if (Convert.ToHexStringLower(SHA256.HashData(content)) != entry.Sha256)
                throw new InvalidDataException($"{entry.Path} does not match its checksum");
        }

        if (manifest.Links?.Any(link => link?.Path.StartsWith(BackupManifest.DataPrefix, StringComparison.Ordinal) != true) == true)
            throw new InvalidDataException("it names a link outside of the data directory");
        if (!paths.Contains(BackupManifest.DumpPath)) throw new InvalidDataException("it has no database");
        if (archive.Entries.Count != manifest.Entries.Count(entry => entry.Sha256 is not null) + 2)
            throw new InvalidDataException("it has entries that its manifest does not list");
        if (!manifest.Units.All(unit => UnitRegex.IsMatch(unit ?? "")) || !manifest.Roles.All(role => RoleRegex().IsMatch(role ?? "")))
            throw new InvalidDataException("it names a service or role that is not Cavra's");
    }

    private static bool IsAllowed(BackupEntry entry, HashSet<string> directories)
    {
        if (entry.Mode is < 0 or > 0b111_111_111 || !OwnerRegex.IsMatch(entry.Owner)) return false;
        if (entry.Path == BackupManifest.DumpPath) return entry.Sha256 is not null;
        var parts = entry.Path.Split('/');
        return directories.Contains(entry.Path[..(entry.Path.LastIndexOf('/') + 1)]) && parts[^1] is not ("" or "." or "..")
            && !entry.Path.Contains('\0', StringComparison.Ordinal) && !BackupLocations.IsExcluded($"{parts[0]}/", parts[1]);
    }

    private static string ReadText(ZipArchive archive, string path)
    {
        if (archive.GetEntry(path) is not { Length: <= MaxTextBytes } entry) throw new InvalidDataException($"{path} is missing or too large");
        using var stream = entry.Open();
        var bytes = new byte[entry.Length];
        return Encoding.UTF8.GetString(bytes, 0, stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false));
    }

    private static BoundedRegex UnitRegex => field ??= new(@"^cavra-(host|silo|worker@[\w.:\\-]+)\.service\z", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"^cavra_(writer|app)(_[0-9a-f]{8})?\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex RoleRegex();

    private static BoundedRegex OwnerRegex => field ??= new(@"^\w[\w.@$-]*:\w[\w.@$ -]*\z");
}
