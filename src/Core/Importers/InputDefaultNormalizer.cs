using System.Buffers;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Importers;

/// <summary>
/// Adjusts imported input defaults. Other tools paste a value into the script, where the shell removes quotes and expands variables. Cavra
/// passes values as data, so each default is rewritten to the shell's result. If only a shell can compute that result, the input becomes
/// required.
/// </summary>
internal static class InputDefaultNormalizer
{
    private static readonly SearchValues<char> UnquotedMetacharacters = SearchValues.Create("'\"\\$`*;|&<>");
    private static readonly SearchValues<char> QuotedMetacharacters = SearchValues.Create("\"\\$`");

    /// <summary>Normalizes the default of every input. Call this after all scripts have been read.</summary>
    internal static void NormalizeDefaults(RunbookDraft draft)
    {
        foreach (var input in draft.Inputs.Where(i => i is { Type: null, Default.Length: > 0 })) NormalizeDefault(input, draft);
        foreach (var list in draft.Inputs.Where(i => i is { Type: "list", IsUsedUnquoted: true }))
            if (list.DefaultItems.Any(v => StartsWithHomeDirectory(v) || v.AsSpan().ContainsAny(UnquotedMetacharacters)))
                MakeInputRequired(list, string.Join(' ', list.DefaultItems), draft);
    }

    // Ansible modules expand the home directory too, not only shells.
    private static bool StartsWithHomeDirectory(string value) =>
        value is "~" or ['~', '/', ..] or ['$', 'H', 'O', 'M', 'E', ..] or ['$', '{', 'H', 'O', 'M', 'E', '}', ..];

    private static void NormalizeDefault(DraftInput input, RunbookDraft draft)
    {
        var value = input.Default!;
        var expandsUnquoted = (input.IsUsedUnquoted && value.AsSpan().ContainsAny(UnquotedMetacharacters))
            || (StartsWithHomeDirectory(value) && !input.IsUsedInDoubleQuotes);
        var expandsInQuotes = input.IsUsedInDoubleQuotes && value.AsSpan().ContainsAny(QuotedMetacharacters);
        if (expandsUnquoted && !input.IsUsedInDoubleQuotes && !input.IsUsedLiterally && PlainCommandParser.SplitArguments(value) is [var word])
        {
            input.Default = word;
        }
        else if (expandsUnquoted || expandsInQuotes)
        {
            MakeInputRequired(input, value, draft);
        }
        // Report only values that look like several options or paths. Other multi-word values may be a single string, such as a reason.
        else if (input.IsUsedUnquoted && (value.Contains(" -", StringComparison.Ordinal) || value.Contains(" /", StringComparison.Ordinal)))
        {
            draft.AddOpenPoint(
                input.Line,
                $"splitting {input.Name} into multiple arguments: {value}",
                "each value is passed as one argument; set 'type: list' on the input, with one item per argument"
            );
        }
    }

    private static void MakeInputRequired(DraftInput input, string value, RunbookDraft draft)
    {
        (input.Default, input.DefaultItems, input.IsRequired) = (null, [], true);
        input.Description = $"{input.Description} The original default was the shell expression {value}.".Trim();
        draft.ReportMissing(
            input.Line,
            $"the default of {input.Name}: {value}",
            "shell expressions in defaults are not expanded, so use a literal value"
        );
    }
}
