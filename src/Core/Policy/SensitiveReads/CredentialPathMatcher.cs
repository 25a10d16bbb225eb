using Cavra.Actors.Sessions;
using static Cavra.Actors.Policy.SensitiveReads.NamePattern;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>A normalized path whose names may contain wildcards.</summary>
/// <param name="IsAbsolute">False if the path starts in a directory that is known only at run time.</param>
internal sealed record PathPattern(ImmutableArray<string> Names, bool IsAbsolute)
{
    public static readonly PathPattern Root = new([], IsAbsolute: true);

    public static readonly PathPattern UnknownDirectory = new([], IsAbsolute: false);

    public bool HasWildcard => Names.Any(NamePattern.HasWildcard);

    public PathPattern Append(string relativePath)
    {
        var names = Names.ToList();
        foreach (var name in relativePath.Split('/', StringSplitOptions.RemoveEmptyEntries).Where(name => name != "."))
        {
            if (name != "..")
                names.Add(name);
            else if (names.Count > 0)
                names.RemoveAt(names.Count - 1);
            // This link leads back to the root directory.
            if (names is ["proc", _, "root"])
                names.Clear();
        }

        return this with { Names = [.. names] };
    }

    public override string ToString() => (IsAbsolute ? "/" : ".../") + string.Join('/', Names);
}

/// <summary>Matches paths against the patterns under <c>credential_files</c>.</summary>
internal sealed class CredentialPathMatcher(IEnumerable<string> patterns)
{
    // A wildcard that is this specific was probably written to match a certain file, and not to match everything in a directory.
    private const int MinSpecificPrefix = 3;

    private static readonly string[] KeyFolders = ["ssl", "tls", "pki", "private", "keys", "secrets"];

    private readonly (PathPattern Path, bool IsDirectory)[] _patterns = [.. patterns.Select(Parse)];

    private readonly (ImmutableArray<string> Names, bool IsDirectory)[] _locations =
        [.. patterns.Select(Parse).SelectMany(pattern => ListLocations(pattern.Path), (pattern, names) => (names, pattern.IsDirectory))];

    /// <summary>Returns whether reading the path can reveal a credential file.</summary>
    /// <param name="isRecursive">Whether everything below the path is read too.</param>
    public bool Matches(PathPattern path, bool isRecursive)
    {
        if (path.Names is [.., var last] && !isRecursive && UnnumberedPreview.PublicNames.Any(name => Overlaps(name, GetShortestName(last))))
            return false;
        if (path.Names is [.., var folder, "*"] ? KeyFolders.Contains(folder) : isRecursive && KeyFolders.Contains(path.Names.LastOrDefault()))
            return true;
        return Array.Exists(_locations, location => MatchesFromRoot(path, location.Names, location.IsDirectory, isRecursive))
            || Array.Exists(_patterns, pattern => MatchesAnywhere(path, pattern.Path, pattern.IsDirectory, isRecursive));
    }

    private static (PathPattern Path, bool IsDirectory) Parse(string text) =>
        (new PathPattern([], text.StartsWith('/')).Append(text), text.EndsWith('/'));

    /// <summary>Hidden files with a relative pattern are known to be in home directories.</summary>
    private static ImmutableArray<string>[] ListLocations(PathPattern pattern) => pattern switch
    {
        { IsAbsolute: true } => [pattern.Names],
        { Names: [['.', ..], ..] } => [["root", .. pattern.Names], ["home", "*", .. pattern.Names]],
        _ => [],
    };

    private static bool MatchesFromRoot(PathPattern path, ImmutableArray<string> names, bool isDirectory, bool isRecursive) =>
        path.IsAbsolute && (isRecursive || path.Names.Length >= names.Length)
        && (isDirectory || !IsDirectoryWildcard(path, names.Length - 1))
        && CanBeKnownNames(path.Names.AsSpan(), names.AsSpan());

    /// <summary>Compares as many names as both paths have.</summary>
    private static bool CanBeKnownNames(ReadOnlySpan<string> names, ReadOnlySpan<string> wanted)
    {
        for (var i = 0; i < Math.Min(names.Length, wanted.Length); i++)
        {
            if (!CanBeKnownName(names[i], wanted[i]))
                return false;
        }

        return true;
    }

    /// <summary>An absolute pattern also matches below other directories, such as a backup or a container's file system.</summary>
    private static bool MatchesAnywhere(PathPattern path, PathPattern pattern, bool isDirectory, bool isRecursive)
    {
        var (names, wanted) = (path.Names, pattern.Names);
        var isLog = names is ["var", "log", ..];
        for (var start = 0; start < names.Length && !wanted.IsEmpty; start++)
        {
            var isComplete = start + wanted.Length <= names.Length || (isRecursive && !pattern.IsAbsolute);
            if (isComplete && (isDirectory || !IsDirectoryWildcard(path, start + wanted.Length - 1)) && NamesFile(names[start], wanted[0], isLog)
                && CanBeKnownNames(names.AsSpan()[(start + 1)..], wanted.AsSpan()[1..]))
                return true;
        }

        // The unknown directory could be the one that contains the file.
        return !path.IsAbsolute && pattern.IsAbsolute && names is [.., var name] && names.SkipLast(1).All(parent => parent == "*")
            && wanted is [.., [not '*', ..] file] && !HasWildcard(name) && Overlaps(name, file);
    }

    /// <summary>The wildcard in <c>/proc/*/status</c> stands for a directory, so it does not match the file <c>/proc/kcore</c>.</summary>
    private static bool IsDirectoryWildcard(PathPattern path, int index) => index < path.Names.Length - 1 && HasWildcard(path.Names[index]);

    /// <summary>Returns whether a name or wildcard can match a file that is known to be in this directory.</summary>
    private static bool CanBeKnownName(string name, string wanted)
    {
        if (wanted is ['.', ..] && name is ['*' or '?', ..])
            return false;
        // A * at the end stands for copies such as shadow.bak. It must not make /etc/*release match.
        return wanted == "*" || Overlaps(name, wanted.TrimEnd('*')) || Overlaps(GetShortestName(name), wanted);
    }

    /// <summary>Returns whether a name or wildcard singles out a file that could be in any directory. A bare <c>*</c> does not.</summary>
    private static bool NamesFile(string name, string wanted, bool isLog)
    {
        if (!HasWildcard(name) || isLog)
            return Overlaps(GetShortestName(name), wanted);
        if (wanted is ['*', ..])
            return GetExtension(name) is [not ('*' or '?'), ..] extension && Overlaps(extension, GetExtension(wanted)) && Overlaps(name, wanted);
        return (name[0] == '.' || name.AsSpan().IndexOfAny('*', '?') >= MinSpecificPrefix || GetShortestName(name).Length > MinSpecificPrefix)
            && CanBeKnownName(name, wanted);
    }

    private static string GetExtension(string name) => name.LastIndexOf('.') is var dot and >= 0 ? name[(dot + 1)..] : "";
}
