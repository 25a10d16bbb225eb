using Cavra.Actors.CommandAnalysis.Reading;
using static Cavra.Actors.CommandAnalysis.Proof.ProgramRule;
using static Cavra.Actors.CommandAnalysis.Proof.ProgramRules;

namespace Cavra.Actors.CommandAnalysis.Proof.Rules;

/// <summary>Read-only rules for programs that display text, files and directories.</summary>
internal static class FileRules
{
    public static (string Names, ProgramRule Rule)[] All { get; } =
    [
        .. FromRows("sort uniq gzip gunzip xz", usesGetopt: true),
        .. FromRows("tree", usesGetopt: false),
        .. FromRows("awk gawk mawk nawk", usesGetopt: true, IsProvenAwk),
        .. FromRows("sed", usesGetopt: true, read => SedProgram.Classify(read) == CodeEffect.Reads),
        .. FromRows("tar", usesGetopt: true, ListsLocalArchive),
        .. FromRows("unzip", usesGetopt: false, read => !read.Operands.Exists(MayBeOption)),
        // After the input file, xxd treats any word, even `-p`, as the output file.
        .. FromRows("xxd", usesGetopt: false).Select(row => (row.Names, row.Rule.StopAtOperand())),
        // Exclude `diff -l`, which starts `pr`.
        ("diff", Getopt("abBcdeEinNpqrstTuwyZ =CUWIxXFL --brief --recursive --new-file --side-by-side --suppress-common-lines --ignore-case "
            + "--ignore-all-space --ignore-space-change --ignore-blank-lines --report-identical-files --strip-trailing-cr --text --unified? "
            + "--context? --color? --exclude= --ignore-matching-lines= --label= --width=")),
        // zgrep is a shell script that evaluates its arguments. Exclude `-f`, which creates a temporary file.
        ("zgrep", Custom("acEFGhHilLnoPqsvwx =ABCem --color? --count --ignore-case --invert-match --line-number --no-filename")),
        // Exclude `-z` and `-Z`, which start decompressors, and `-p`, which sets file times.
        ("file", Getopt("bikLhNnrs0 =Femf --brief --mime --mime-type --mime-encoding --dereference --no-dereference --special-files --print0 "
            + "--separator= --exclude= --magic-file= --files-from=")),
        ("find", new ProgramRule(new ReadingCommand("*", Whole: FindExpression.IsProven), UsesGetopt: true)),
    ];

    /// <summary>
    /// Returns whether an awk call is read-only. Rejects files named <c>/inet/...</c>, which gawk opens as network connections.
    /// </summary>
    private static bool IsProvenAwk(ReadingArguments read) =>
        AwkProgram.Classify(read) == CodeEffect.Reads && !read.Operands.Skip(1).Any(o => o.Text.StartsWith("/inet", StringComparison.Ordinal));

    /// <summary>Returns whether every archive is local. For an archive named <c>host:file</c>, tar starts a remote shell.</summary>
    private static bool ListsLocalArchive(ReadingArguments read)
    {
        var archives = read.Values("f", "--file").ToList();
        // Old-style options, as in "tar tf FILE", take their values from the words that follow, even from words that look like options.
        if (read.All is [{ Text: not ['-', ..] } letters, ..])
        {
            var count = letters.Text.Count(c => c == 'f');
            archives.AddRange(read.All.Skip(1).Take(count));
            if (letters.Dynamic || read.All.Skip(1).Take(count).Any(MayBeOption))
                return false;
        }

        return archives.TrueForAll(a => a.Text is ['/', ..] or ['.', '/', ..]
            || (a is { Dynamic: false, Text: not null } && !a.Text.Contains(':', StringComparison.Ordinal)));
    }
}
