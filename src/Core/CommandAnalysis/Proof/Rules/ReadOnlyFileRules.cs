using Cavra.Actors.CommandAnalysis.Reading;
using static Cavra.Actors.CommandAnalysis.Proof.ReadOnlyProgramRule;
using static Cavra.Actors.CommandAnalysis.Proof.ReadOnlyRuleCatalog;

namespace Cavra.Actors.CommandAnalysis.Proof.Rules;

/// <summary>Read-only rules for programs that display text, files and directories.</summary>
internal static class ReadOnlyFileRules
{
    public static (string Names, ReadOnlyProgramRule Rule)[] All { get; } =
    [
        .. CreateRules("sort uniq gzip gunzip xz", usesGetopt: true),
        .. CreateRules("tree", usesGetopt: false),
        .. CreateRules("awk gawk mawk nawk", usesGetopt: true, IsReadOnlyAwkCall),
        .. CreateRules("sed", usesGetopt: true, read => SedProgramClassifier.ClassifyArguments(read) == CodeEffect.ReadOnly),
        .. CreateRules("tar", usesGetopt: true, UsesOnlyLocalArchives),
        .. CreateRules("unzip", usesGetopt: false, read => !read.Operands.Exists(MayBeOption)),
        // After the input file, xxd treats any word, even `-p`, as the output file.
        .. CreateRules("xxd", usesGetopt: false).Select(row => (row.Names, row.Rule.StopOptionsAtFirstOperand())),
        // Exclude `diff -l`, which starts `pr`.
        ("diff", ForGetopt("abBcdeEinNpqrstTuwyZ =CUWIxXFL --brief --recursive --new-file --side-by-side --suppress-common-lines --ignore-case "
            + "--ignore-all-space --ignore-space-change --ignore-blank-lines --report-identical-files --strip-trailing-cr --text --unified? "
            + "--context? --color? --exclude= --ignore-matching-lines= --label= --width=")),
        // zgrep is a shell script that evaluates its arguments. Exclude `-f`, which creates a temporary file.
        ("zgrep", ForCustomParser("acEFGhHilLnoPqsvwx =ABCem --color? --count --ignore-case --invert-match --line-number --no-filename")),
        // Exclude `-z` and `-Z`, which start decompressors, and `-p`, which sets file times.
        ("file", ForGetopt("bikLhNnrs0 =Femf --brief --mime --mime-type --mime-encoding --dereference --no-dereference --special-files --print0 "
            + "--separator= --exclude= --magic-file= --files-from=")),
        ("find", new ReadOnlyProgramRule(new ReadOnlyCommandSyntax("*", CustomCheck: FindExpressionAnalyzer.IsProvenReadOnly), UsesGetopt: true)),
    ];

    /// <summary>
    /// Returns whether an awk call is read-only. Rejects files named <c>/inet/...</c>, which gawk opens as network connections.
    /// </summary>
    private static bool IsReadOnlyAwkCall(ParsedCommandArguments parsed) =>
        AwkProgramClassifier.ClassifyArguments(parsed) == CodeEffect.ReadOnly
            && !parsed.Operands.Skip(1).Any(o => o.Text.StartsWith("/inet", StringComparison.Ordinal));

    /// <summary>Returns whether every archive is local. For an archive named <c>host:file</c>, tar starts a remote shell.</summary>
    private static bool UsesOnlyLocalArchives(ParsedCommandArguments parsed)
    {
        var archives = parsed.GetOptionValues("f", "--file").ToList();
        // Old-style options, as in "tar tf FILE", take their values from the words that follow, even from words that look like options.
        if (parsed.All is [{ Text: not ['-', ..] } letters, ..])
        {
            var count = letters.Text.Count(c => c == 'f');
            archives.AddRange(parsed.All.Skip(1).Take(count));
            if (letters.Dynamic || parsed.All.Skip(1).Take(count).Any(MayBeOption))
                return false;
        }

        return archives.TrueForAll(a => a.Text is ['/', ..] or ['.', '/', ..]
            || (a is { Dynamic: false, Text: not null } && !a.Text.Contains(':', StringComparison.Ordinal)));
    }
}
