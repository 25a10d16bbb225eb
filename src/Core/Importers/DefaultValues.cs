using System.Buffers;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Importers;

/// <summary>
/// Other tools put an input's value into the text of a script, where a shell then removes quotes and fills in variables. Here a value stays data, so
/// a default is written as the shell would have left it; where only a shell can work it out, a person gives the value.
/// </summary>
internal static class DefaultValues
{
    private static readonly SearchValues<char> Active = SearchValues.Create("'\"\\$`*;|&<>");
    private static readonly SearchValues<char> ActiveInText = SearchValues.Create("\"\\$`");

    /// <summary>Settles the defaults once all scripts are read.</summary>
    internal static void Settle(RunbookDraft draft)
    {
        foreach (var input in draft.Inputs.Where(i => i is { Type: null, Default.Length: > 0 })) Settle(input, draft);
        foreach (var list in draft.Inputs.Where(i => i is { Type: "list", IsBare: true }))
            if (list.Defaults.Any(v => IsHome(v) || v.AsSpan().ContainsAny(Active))) AskFor(list, string.Join(' ', list.Defaults), draft);
    }

    // Ansible's modules know the home folder too.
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
        // Options or paths. Other words may be one text, such as a reason.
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
