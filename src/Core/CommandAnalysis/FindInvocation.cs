using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>An <c>-exec</c> or <c>-execdir</c> action of <c>find</c>.</summary>
/// <param name="TakesSeveralFiles">Whether the action ends with <c>{} +</c>.</param>
internal sealed record FindAction(IReadOnlyList<ShellWord> Words, bool ChangesDirectory, bool TakesSeveralFiles);

/// <summary>The arguments of <c>find</c>, separated into the commands that it starts and the rest.</summary>
/// <param name="Expression">The arguments with <c>-true</c> in place of each action.</param>
/// <param name="PathStarts">The text with which the path of a found file can start.</param>
internal sealed record FindInvocation(IReadOnlyList<ShellWord> Expression, IReadOnlyList<FindAction> Actions, IReadOnlyList<string> PathStarts)
{
    private const string Placeholder = "{}";

    /// <summary>Whether a computed word in an action could end it, which would make the words after it part of the expression.</summary>
    public bool HasComputedEnd => Actions.SelectMany(action => action.Words)
        .Any(word => word is { Dynamic: true, KnownStart: null or "" or [';' or '+' or '{', ..] });

    /// <summary>Returns null if there is no action, or if it is not clear where one ends.</summary>
    public static FindInvocation? Parse(IReadOnlyList<ShellWord> arguments)
    {
        var expression = new List<ShellWord>();
        var actions = new List<FindAction>();
        List<string> starts = arguments is [{ Text: not (['-', ..] or "(" or "!") }, ..] ? [] : ["."];
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (word is { Dynamic: false, Text: "-exec" or "-execdir" })
            {
                if (ReadAction(arguments, ref i) is not { } action)
                    return null;
                actions.Add(action);
                expression.Add(new ShellWord("-true"));
                continue;
            }

            expression.Add(word);
            if (word.Dynamic || word.Text is not ['-', _, ..])
                starts.Add(word.Dynamic ? word.KnownStart ?? "" : word.Text);
            else if (FindExpressionAnalyzer.WithValue.Contains(word.Text) && ++i < arguments.Count)
                expression.Add(arguments[i]);
            if (word.Text == "-files0-from")
                starts.Add("");
        }

        return actions.Count == 0 ? null : new(expression, actions, [.. starts.Distinct(StringComparer.Ordinal)]);
    }

    /// <summary>Lists the commands that an action can start, with up to three files.</summary>
    public IEnumerable<IReadOnlyList<ShellWord>> ListCommands(FindAction action)
    {
        // Only GNU find puts ./ before the names that -execdir passes.
        foreach (var start in action.ChangesDirectory ? [""] : PathStarts)
        {
            List<ShellWord> words = [.. action.Words.Select(word => word.ReplacePlaceholder(Placeholder, start))];
            for (var extraFiles = 0; extraFiles <= (action.TakesSeveralFiles ? 2 : 0); extraFiles++)
                yield return [.. words, .. Enumerable.Repeat(words[^1], extraFiles)];
        }
    }

    private static FindAction? ReadAction(IReadOnlyList<ShellWord> arguments, ref int index)
    {
        List<ShellWord> words = [.. arguments.Skip(index + 1).TakeWhile(word => word.Text is not (";" or "+"))];
        var changesDirectory = arguments[index].Text == "-execdir";
        index += words.Count + 1;
        if (words.Count == 0 || index == arguments.Count || arguments[index].Dynamic || words.Exists(word => word.Splits))
            return null;
        // Implementations disagree about a plus sign that does not follow the placeholder.
        var takesSeveralFiles = arguments[index].Text == "+";
        return takesSeveralFiles && words[^1] is not { Dynamic: false, Text: Placeholder } ? null : new(words, changesDirectory, takesSeveralFiles);
    }
}
