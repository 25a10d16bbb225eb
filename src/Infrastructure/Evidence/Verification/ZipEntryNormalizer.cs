using System.IO.Compression;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>
/// Lists a ZIP file's entries under their original names. Repacking extracted evidence can add a folder prefix, backslashes or file manager
/// metadata. These are ignored because they do not alter the evidence.
/// </summary>
internal static class ZipEntryNormalizer
{
    private static readonly string[] MetadataFileNames = [".DS_Store", "Thumbs.db", "desktop.ini"];

    /// <summary>Returns the entries with normalized names. Duplicate entries are preserved.</summary>
    public static List<(string Name, ZipArchiveEntry Entry)> GetNormalizedEntries(ZipArchive zip)
    {
        var hasSlashes = zip.Entries.Any(e => e.FullName.Contains('/', StringComparison.Ordinal));
        var files = zip.Entries
            .Select(e => (Name: hasSlashes ? e.FullName : e.FullName.Replace('\\', '/'), Entry: e))
            .Where(f => !(f.Name.EndsWith('/') && f.Entry.Length == 0) && !IsFileManagerMetadata(f.Name))
            .ToList();
        var first = files.Count == 0 ? "" : files[0].Name;
        var prefixLength = first.Length;
        foreach (var (name, _) in files) prefixLength = first.AsSpan(0, prefixLength).CommonPrefixLength(name);
        var folderLength = first[..prefixLength].LastIndexOf('/') + 1;
        return [.. files.Select(f => (f.Name[folderLength..], f.Entry))];
    }

    private static bool IsFileManagerMetadata(string name)
    {
        var file = name[(name.LastIndexOf('/') + 1)..];
        return name.StartsWith("__MACOSX/", StringComparison.Ordinal) || file.StartsWith("._", StringComparison.Ordinal)
            || MetadataFileNames.Contains(file);
    }
}
