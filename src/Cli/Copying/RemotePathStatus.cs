using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Copying;

/// <summary>One file or directory as the SSH user sees it, with links followed.</summary>
/// <param name="Access">The letters of the user's permissions, from <c>rwx</c>.</param>
/// <param name="Mode">The type and permission bits of <c>stat</c>.</param>
internal sealed record PathEntry(string Path, string Access, int Mode, long Owner, long Size)
{
    private const int TypeBits = 0xF000;

    internal long Device { get; init; }

    internal bool IsDirectory => (Mode & TypeBits) == 0x4000;

    internal bool IsFile => (Mode & TypeBits) == 0x8000;

    internal bool Allows(char access) => Access.Contains(access, StringComparison.Ordinal);

    /// <summary>Returns whether users other than root can replace a file in this directory, like <c>examine</c> in <c>files.sh</c>.</summary>
    internal bool CanOthersReplace(long? fileOwner)
    {
        var isShared = HasAny(UnixFileMode.GroupWrite | UnixFileMode.OtherWrite);
        var isGuarded = HasAny(UnixFileMode.StickyBit) && fileOwner is null or 0;
        return IsDirectory && (Owner != 0 || (isShared && !isGuarded));
    }

    internal bool HasAny(UnixFileMode bits) => (Mode & (int)bits) != 0;
}

/// <summary>The status of an absolute path on one host, as the SSH user sees it.</summary>
/// <param name="Resolved">The path without links, or an empty string if its directory is missing or inaccessible.</param>
/// <param name="Entries">The parts of the path that the user can see, starting with <c>/</c>.</param>
internal sealed record RemotePathStatus(string Path, bool IsRootLogin, string Resolved, IReadOnlyList<PathEntry> Entries)
{
    internal PathEntry? Target => Entries[^1].Path == Path ? Entries[^1] : null;

    /// <summary>Whether a directory keeps the SSH user from seeing if the path exists.</summary>
    internal bool IsHidden => Target is null && Entries[^1].IsDirectory && !Entries[^1].Allows('x');

    internal bool HasDirectory => Entries.Any(entry => entry.IsDirectory && entry.Path == HostPaths.GetParent(Path));

    internal static string CreateCommand(string path) => $"""
        id -u; readlink -f {ShellQuoting.Quote(path)} || echo
        for p in {string.Join(' ', ListParts(path).Select(ShellQuoting.Quote))}; do
        test -r "$p" && printf r; test -w "$p" && printf w; test -x "$p" && printf x; stat -L -c ' %f %u %s' "$p" 2>/dev/null || echo
        done
        """;

    /// <summary>Returns null if the host's tools printed something unexpected.</summary>
    internal static RemotePathStatus? Parse(string path, string output)
    {
        var parts = ListParts(path);
        if (output.Split('\n') is not [var user, var resolved, .. var lines, ""] || lines.Length != parts.Count)
            return null;
        var entries = parts.Zip(lines, ParseEntry).OfType<PathEntry>().ToList();
        var isComplete = entries.Count > 0 && entries.Count == lines.Count(line => line.Length > 0);
        return isComplete ? new(path, user == "0", resolved, entries) : null;
    }

    private static List<string> ListParts(string path) => path == "/" ? [path] : [.. ListParts(HostPaths.GetParent(path)), path];

    private static PathEntry? ParseEntry(string path, string line) =>
        line.Split(' ') is [var access, var modeText, var ownerText, var sizeText]
        && int.TryParse(modeText, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var mode)
        && long.TryParse(ownerText, CultureInfo.InvariantCulture, out var owner)
        && long.TryParse(sizeText, CultureInfo.InvariantCulture, out var size)
            ? new(path, access, mode, owner, size)
            : null;
}
