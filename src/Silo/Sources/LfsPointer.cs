using System.Text.RegularExpressions;

namespace Cavra.Actors.Silo.Sources;

/// <summary>The text that Git LFS commits in place of a file's content.</summary>
/// <param name="ObjectId">The SHA-256 hash of the content.</param>
/// <param name="HasExtensions">Whether the content must be transformed by programs that are configured on the author's machine.</param>
internal sealed record LfsPointer(string ObjectId, long Size, bool HasExtensions)
{
    private const int MaxBytes = 1024;

    /// <summary>Parses a file as a pointer. Returns null if it is not a pointer.</summary>
    public static LfsPointer? ReadFile(string fullPath)
    {
        if (new FileInfo(fullPath).Length is 0 or >= MaxBytes) return null;
        var match = PointerRegex.Match(File.ReadAllText(fullPath));
        return match.Success
            ? new(match.Groups["oid"].Value, long.Parse(match.Groups["size"].ValueSpan, CultureInfo.InvariantCulture), match.Groups["ext"].Success)
            : null;
    }

    private static BoundedRegex PointerRegex => field ??= new(
        """
        \A\s*version\ (?:https://(?:git-lfs|hawser)\.github\.com/spec/v1|http://git-media\.io/v/2)[\r\n]+
        (?<ext>ext-[^\r\n]+[\r\n]+)*
        oid\ sha256:(?<oid>[0-9a-f]{64})[\r\n]+
        size\ (?<size>[0-9]{1,18})\s*\z
        """,
        RegexOptions.IgnorePatternWhitespace);
}

/// <summary>A checked-out file that contains an LFS pointer.</summary>
/// <param name="Path">The path in the repository.</param>
/// <param name="FullPath">The location on this server.</param>
internal sealed record LfsFile(string Path, string FullPath, LfsPointer Pointer);
