using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Clouds.Transfers;

/// <summary>Absolute paths on a worker. A computed part is written as a mark and its variables, so that the same word gives the same path.</summary>
internal static class WorkerPath
{
    public const string Work = "/work";
    public const string Home = "/tmp";

    /// <summary>The value of <c>$PWD</c>, until the directory of its command is known.</summary>
    public const string CurrentMark = "\u0001\u0001";

    private const char ComputedMark = '\u0002';

    /// <summary>A directory about which nothing is known.</summary>
    public static readonly string Unknown = $"/{ComputedMark}";

    private static readonly string[] Roots = [Work, Home, StepFolder.CopyPath];

    public static string Combine(string directory, string path)
    {
        if (path is "~" or ['~', '/', ..])
            path = Home + path[1..];
        if (path is [ComputedMark or '~', ..])
            path = $"{Unknown}{path[1..]}";
        var full = path.StartsWith('/') ? path : $"/{directory}/{path}";
        return Path.TrimEndingDirectorySeparator(Path.GetFullPath(full.Replace('\0', ComputedMark)));
    }

    /// <summary>Returns the word as a path. A pattern stands for the directory that it searches.</summary>
    public static string FromWord(ShellWord word)
    {
        var text = word.Text.StartsWith("file://", StringComparison.Ordinal) ? word.Text["file://".Length..] : word.Text;
        if (!word.Dynamic || word.IsPattern)
            return text.AsSpan().IndexOfAny('*', '?') is >= 0 and var wildcard ? text[..(text.LastIndexOf('/', wildcard) + 1)] : text;
        var start = word.KnownStart is { } known && text.StartsWith(known, StringComparison.Ordinal) ? known : "";
        var variables = (word.Dependencies ?? "").Trim().Replace('/', ' ');
        return $"{start}{ComputedMark}{variables}{text[start.Length..]}";
    }

    public static bool IsComputed(string path) => path.Contains(ComputedMark, StringComparison.Ordinal);

    public static bool IsWithin(string path, string directory) =>
        path == directory || path.StartsWith(directory.TrimEnd('/') + "/", StringComparison.Ordinal);

    /// <summary>Returns whether the path cannot exist unless it was sent, or a step has created it.</summary>
    public static bool IsCreatable(string path) =>
        Roots.Any(directory => path.StartsWith(directory + "/", StringComparison.Ordinal))
        && path[path.LastIndexOf('/') + 1] != ComputedMark;
}
