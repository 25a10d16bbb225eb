namespace Cavra.Actors.CommandAnalysis;

/// <summary>The form of a command's standard output.</summary>
public enum OutputForm
{
    /// <summary>Text, as far as Cavra knows.</summary>
    Text,

    /// <summary>An object of a bucket, which can have any content.</summary>
    StoredObject,

    /// <summary>An archive, a dump or compressed data.</summary>
    Binary,
}

/// <summary>Tells a client whether a typed command's output must travel as a download. It decides nothing about policy.</summary>
public static class ByteOutputFinder
{
    public static OutputForm Find(string text)
    {
        var redirectsOutput = text.Replace("2>", "", StringComparison.Ordinal).Contains('>', StringComparison.Ordinal);
        if (redirectsOutput || new TypedLine(text).Calls.MaxBy(call => call.Words[0].Start) is not { } last)
            return OutputForm.Text;
        var arguments = last.Arguments;
        return last.Program switch
        {
            "gzip" or "pigz" or "bzip2" or "xz" or "zstd" when Compresses(arguments) => OutputForm.Binary,
            "tar" when PrintsArchive(arguments) => OutputForm.Binary,
            "pg_dump" when PrintsBinaryDump(arguments) => OutputForm.Binary,
            "aws" or "gcloud" or "gsutil" when PrintsObject(arguments) => OutputForm.StoredObject,
            _ => OutputForm.Text,
        };
    }

    private static bool Compresses(string[] arguments) =>
        !HasOption(arguments, "dtlVho", "--decompress", "--uncompress", "--test", "--list", "--version", "--help")
        && (HasOption(arguments, "c", "--stdout") || Array.TrueForAll(arguments, word => word.StartsWith('-')));

    private static bool PrintsArchive(string[] arguments)
    {
        // The first word can have options without a dash.
        string[] words = arguments is [[not '-', ..] first, .. var rest] ? ["-" + first, .. rest] : arguments;
        var namesOutput = words.Zip(words.Skip(1)).Any(pair => pair is (['-', .., 'f'] or "--file", "-"))
            || Array.Exists(words, word => word is ['-', .., 'f', '-'] or "--file=-");
        return HasOption(words, "c", "--create") && (namesOutput || !HasOption(words, "f", "--file"));
    }

    private static bool PrintsBinaryDump(string[] arguments)
    {
        var options = " " + string.Join(' ', arguments);
        string[] formats = [" -Fc", " -F c", " --format=c", " --format c", " -Ft", " -F t", " --format=t", " --format t"];
        return Array.Exists(formats, format => options.Contains(format, StringComparison.Ordinal))
            && !Array.Exists(arguments, word => word is ['-', 'f', ..] || word.StartsWith("--file", StringComparison.Ordinal));
    }

    private static bool PrintsObject(string[] arguments)
    {
        var source = Array.FindIndex(arguments, word => word.Split("://")[0] is "s3" or "gs" && word.Contains("://", StringComparison.Ordinal));
        if (source < 0)
            return false;
        var verbs = arguments.AsSpan(0, source);
        return verbs.Contains("cat") || (verbs.Contains("cp") && arguments.AsSpan(source).Contains("-"));
    }

    private static bool HasOption(string[] arguments, string letters, params string[] names) => Array.Exists(
        arguments, word => word is ['-', not '-', ..] ? word.AsSpan().ContainsAny(letters) : names.Contains(word.Split('=')[0]));
}
