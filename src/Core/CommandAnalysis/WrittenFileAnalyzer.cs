using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Determines the files that a command writes or removes, for programs that are known to touch no others. An allow list entry with
/// <c>writes</c> permits only such commands. The files are unknown if the program or an option is unlisted, or if a path is not absolute
/// and normalized.
/// </summary>
internal static class WrittenFileAnalyzer
{
    private static readonly FrozenDictionary<string, FileWriterSyntax> Table = new Dictionary<string, FileWriterSyntax>(StringComparer.Ordinal)
    {
        // Exclude `-t` and `-d`, with which the last argument is not the destination.
        ["install"] = new(new("bCDpTv =gmo", "* *", ExtraCheck: HasNoSpecialModeBits), r => r.Operands[1..]),
        ["cp"] = new(new("abdfiLnPpRrTuvx", "* *"), r => r.Operands[1..]),
        ["mv"] = new(new("bfnTuv", "* *"), r => r.Operands),
        ["rm"] = new(new("fv", "* ..."), r => r.Operands),
        ["mkdir"] = new(new("pv =m", "* ...", ExtraCheck: HasNoSpecialModeBits), r => r.Operands),
        ["touch"] = new(new("acm =drt", "* ..."), r => r.Operands),
        ["sed"] = new(new("nErsuz =e ~i --follow-symlinks", "* ...", Requires: "i", ExtraCheck: IsSafeInPlaceEdit), GetEditedFiles),
        ["tar"] = new(new("czjJvpa =fC --exclude=", "* ...", Requires: "c", ExtraCheck: CreatesOneArchive), r => r.GetOptionValues("f")),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Returns the absolute paths that the command writes or removes, or an empty list if they are unknown.</summary>
    public static IReadOnlyList<string> FindWrittenFiles(string program, IReadOnlyList<ShellWord> arguments)
    {
        if (!Table.TryGetValue(program, out var syntax) || syntax.Syntax.MatchArguments(arguments, out var parsed) != ReadOnlyMatchResult.ReadOnly)
            return [];
        var files = syntax.SelectFiles(parsed).ToList();
        return files.Exists(f => f.Dynamic || !IsNormalizedAbsolutePath(f.Text)) ? [] : [.. files.Select(f => f.Text)];
    }

    private static bool IsNormalizedAbsolutePath(string path) =>
        path.StartsWith('/') && path.TrimEnd('/').Split('/').Skip(1).All(part => part is not ("" or "." or ".."));

    /// <summary>
    /// Returns whether every <c>-m</c> mode is numeric and has no special bits. A setuid or setgid bit would let other users run the file
    /// as its owner.
    /// </summary>
    private static bool HasNoSpecialModeBits(ParsedCommandArguments parsed) =>
        parsed.GetOptionValues("m").All(m => m is { Dynamic: false, Text: { Length: 3 } or { Length: 4 } } && m.Text.TrimStart('0').Length <= 3
            && m.Text.All(char.IsAsciiDigit));

    /// <summary>
    /// Returns whether tar creates exactly one archive. Rejects a first argument without a dash, because old-style options can name a
    /// program.
    /// </summary>
    private static bool CreatesOneArchive(ParsedCommandArguments parsed) =>
        parsed.All[0].Text.StartsWith('-') && parsed.GetOptionValues("f").Count() == 1;

    private static bool IsSafeInPlaceEdit(ParsedCommandArguments parsed) =>
        SedProgramClassifier.ClassifyArguments(parsed) != CodeEffect.Mutating
        && parsed.GetOptionValues("i").All(suffix => suffix.Text is null || suffix.Text.AsSpan().IndexOfAny("/*") < 0);

    private static IEnumerable<ShellWord> GetEditedFiles(ParsedCommandArguments parsed) =>
        parsed.GetOptionValues("e").Any() ? parsed.Operands : parsed.Operands.Skip(1);

    /// <summary>Describes how a program names the files that it writes.</summary>
    /// <param name="Syntax">The invocations for which the written files are known.</param>
    /// <param name="SelectFiles">Selects the arguments that name those files.</param>
    private sealed record FileWriterSyntax(ReadOnlyCommandSyntax Syntax, Func<ParsedCommandArguments, IEnumerable<ShellWord>> SelectFiles);
}
