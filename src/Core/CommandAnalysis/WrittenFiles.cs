using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// The files that a command writes or removes, for programs that are known to touch no others. An entry of the allow-list with <c>writes</c> lets
/// them do just that. A program without a row, an option that its row does not name, and a path that does not say by itself where it leads count as
/// unknown.
/// </summary>
internal static class WrittenFiles
{
    private static readonly FrozenDictionary<string, Row> Table = new Dictionary<string, Row>(StringComparer.Ordinal)
    {
        // -t and -d are left out: with them the last word is not what is written.
        ["install"] = new(new("bCDpTv =gmo", "* *", Code: GivesNoRights), r => r.Operands[1..]),
        ["cp"] = new(new("abdfiLnPpRrTuvx", "* *"), r => r.Operands[1..]),
        ["mv"] = new(new("bfnTuv", "* *"), r => r.Operands),
        ["rm"] = new(new("fv", "* ..."), r => r.Operands),
        ["mkdir"] = new(new("pv =m", "* ...", Code: GivesNoRights), r => r.Operands),
        ["touch"] = new(new("acm =drt", "* ..."), r => r.Operands),
        ["sed"] = new(new("nErsuz =e ~i --follow-symlinks", "* ...", Requires: "i", Code: IsPlainEdit), EditedFiles),
        ["tar"] = new(new("czjJvpa =fC --exclude=", "* ...", Requires: "c", Code: CreatesOneArchive), r => r.Values("f")),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Their whole paths; none when they are not known.</summary>
    public static IReadOnlyList<string> Of(string program, IReadOnlyList<ShellWord> arguments)
    {
        if (!Table.TryGetValue(program, out var row) || row.Form.Fit(arguments, out var read) != ReadingFit.Reads)
            return [];
        var files = row.Files(read).ToList();
        return files.Exists(f => f.Dynamic || !IsWhole(f.Text)) ? [] : [.. files.Select(f => f.Text)];
    }

    private static bool IsWhole(string path) =>
        path.StartsWith('/') && path.TrimEnd('/').Split('/').Skip(1).All(part => part is not ("" or "." or ".."));

    /// <summary>A mode with setuid or setgid would make a program that others start as its owner.</summary>
    private static bool GivesNoRights(ReadingArguments read) =>
        read.Values("m").All(m => m is { Dynamic: false, Text: { Length: 3 } or { Length: 4 } } && m.Text.TrimStart('0').Length <= 3
            && m.Text.All(char.IsAsciiDigit));

    /// <summary>A first argument without a dash would be a cluster of old-style options, which can name a program.</summary>
    private static bool CreatesOneArchive(ReadingArguments read) => read.All[0].Text.StartsWith('-') && read.Values("f").Count() == 1;

    private static bool IsPlainEdit(ReadingArguments read) =>
        SedProgram.Classify(read) != CodeEffect.Changes
        && read.Values("i").All(suffix => suffix.Text is null || suffix.Text.AsSpan().IndexOfAny("/*") < 0);

    private static IEnumerable<ShellWord> EditedFiles(ReadingArguments read) => read.Values("e").Any() ? read.Operands : read.Operands.Skip(1);

    /// <param name="Form">How the program is called when the files are known.</param>
    /// <param name="Files">Which of its words they are.</param>
    private sealed record Row(ReadingCommand Form, Func<ReadingArguments, IEnumerable<ShellWord>> Files);
}
