using System.Buffers;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Importers;

/// <summary>
/// Adjusts imported input defaults. Other tools paste a value into the script, where the shell removes quotes and expands variables. Cavra
/// passes values as data, so each default is rewritten to the shell's result. If only a shell can compute that result, the input becomes
/// required.
/// </summary>
internal static class DefaultValues
{
    private static readonly SearchValues<char> Active = SearchValues.Create("'\"\\$`*;|&<>");
    private static readonly SearchValues<char> ActiveInText = SearchValues.Create("\"\\$`");

    /// <summary>Normalizes the default of every input. Call this after all scripts have been read.</summary>
    internal static void Settle(RunbookDraft draft)
    {
        foreach (var input in draft.Inputs.Where(i => i is { Type: null, Default.Length: > 0 })) Settle(input, draft);
        foreach (var list in draft.Inputs.Where(i => i is { Type: "list", IsBare: true }))
            if (list.Defaults.Any(v => IsHome(v) || v.AsSpan().ContainsAny(Active))) AskFor(list, string.Join(' ', list.Defaults), draft);
    }

    // Ansible modules expand the home directory too, not only shells.
    private static bool IsHome(string value) =>
        value is "~" or ['~', '/', ..] or ['$', 'H', 'O', 'M', 'E', ..] or ['$', '{', 'H', 'O', 'M', 'E', '}', ..];

    private static void Settle(DraftInput input, RunbookDraft draft)
    {
        var value = input.Default!;
        var isTaken = (input.IsBare && value.AsSpan().ContainsAny(Active)) || (IsHome(value) && !input.IsInText);
        var isFilled = input.IsInText && value.AsSpan().ContainsAny(ActiveInText);
        if (isTaken && !input.IsInText && !input.IsAsItIs && PlainCommand.Split(value) is [var word])
        {
            input.Default = word;
        }
        else if (isTaken || isFilled)
        {
            AskFor(input, value, draft);
        }
        // Report only values that look like several options or paths. Other multi-word values may be a single string, such as a reason.
        else if (input.IsBare && (value.Contains(" -", StringComparison.Ordinal) || value.Contains(" /", StringComparison.Ordinal)))
        {
            draft.Open(
                input.Line,
                $"splitting {input.Name} into multiple arguments: {value}",
                "each value is passed as one argument; set 'type: list' on the input, with one item per argument"
            );
        }
    }

    private static void AskFor(DraftInput input, string value, RunbookDraft draft)
    {
        (input.Default, input.Defaults, input.IsRequired) = (null, [], true);
        input.Description = $"{input.Description} The original default was the shell expression {value}.".Trim();
        draft.Miss(
            input.Line,
            $"the default of {input.Name}: {value}",
            "shell expressions in defaults are not expanded, so use a literal value"
        );
    }
}
