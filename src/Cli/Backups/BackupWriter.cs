using System.IO.Compression;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Writes the entries and the manifest of a backup file.</summary>
internal sealed class BackupWriter(ZipArchive archive, ProgramRunner runner, Action<string> warn)
{
    private const string PackageWorkerData = "/var/lib/cavra";

    private readonly List<BackupEntry> _entries = [];
    private readonly List<BackupLink> _links = [];

    internal static FileStream CreatePrivateFile(string path) => new(path, new FileStreamOptions
    {
        Mode = FileMode.CreateNew,
        Access = FileAccess.ReadWrite,
        UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
    });

    internal void AddFile(string name, string file, int mode, string owner)
    {
        using var source = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var compression = name == BackupManifest.DumpPath ? CompressionLevel.NoCompression : CompressionLevel.Fastest;
        using var target = archive.CreateEntry(name, compression).Open();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[1 << 16];
        while (source.Read(buffer) is > 0 and var count)
        {
            hash.AppendData(buffer, 0, count);
            target.Write(buffer, 0, count);
        }

        _entries.Add(new(name, mode, owner, Convert.ToHexStringLower(hash.GetHashAndReset())));
    }

    internal async Task AddDirectoryAsync(string prefix, string directory)
    {
        var roots = Directory.GetFileSystemEntries(directory).Where(path => !BackupLocations.IsExcluded(prefix, Path.GetFileName(path))).ToList();
        if (roots.Count == 0) return;
        // Only root can create links among the settings. A link in the data directory could expose a file that the server cannot read.
        var links = prefix == BackupManifest.SettingsPrefix ? "-L" : "-P";
        // Lock files and the working directories of local workers are recreated at startup.
        var listing = await runner.RunOrFailAsync(["find", links, .. roots, "-ignore_readdir_race",
            "(", "-name", "*.lock", "-o", "-regex", ".*/workers/[^/]*/data", ")", "-prune", "-o", "-printf", @"%y\t%m\t%u:%g\t%p\0"]);
        foreach (var fields in listing.Split('\0', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('\t', 4)))
        {
            var name = prefix + Path.GetRelativePath(directory, fields[3]);
            var mode = Convert.ToInt32(fields[1], 8) & 0b111_111_111;
            if (fields[0] == "d") _entries.Add(new(name, mode, fields[2], null));
            else if (fields[0] == "l") SkipLink(name, fields[3]);
            else if (fields[0] == "f" && File.Exists(fields[3])) AddFile(name, FindRenewal(name, fields[3]) ?? fields[3], mode, fields[2]);
        }
    }

    internal void WriteManifest(BackupManifest manifest)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(
            manifest with { Entries = [.. _entries], Links = [.. _links] }, BackupJsonContext.Default.BackupManifest);
        WriteEntry(BackupReader.ManifestPath, json);
        WriteEntry(BackupReader.ManifestChecksumPath, Encoding.UTF8.GetBytes(Convert.ToHexStringLower(SHA256.HashData(json))));
    }

    /// <summary>
    /// Returns the renewed copy of a worker's certificate, or null. It is in the worker's data directory, which a new machine lacks, and the
    /// original may have expired.
    /// </summary>
    private static string? FindRenewal(string name, string file)
    {
        if (name.Split('/') is not [var root, "workers", var worker, "worker.crt"]) return null;
        string[] directories = root + "/" == BackupManifest.SettingsPrefix ? [Path.Combine(PackageWorkerData, worker)] : [];
        return directories.Append(Path.Combine(Path.GetDirectoryName(file)!, "data")).Select(directory => Path.Combine(directory, "renewed.crt"))
            .FirstOrDefault(renewed => File.Exists(renewed) && CertificateFileMonitor.IsRenewalOf(File.ReadAllText(file), File.ReadAllText(renewed)));
    }

    private void SkipLink(string name, string path)
    {
        var target = new FileInfo(path).LinkTarget ?? "";
        warn($"{path} is a symbolic link to {target} and is not in the backup. Back up its target separately.");
        if (name.StartsWith(BackupManifest.DataPrefix, StringComparison.Ordinal)) _links.Add(new(name, target));
    }

    private void WriteEntry(string name, byte[] content)
    {
        using var stream = archive.CreateEntry(name).Open();
        stream.Write(content);
    }
}
