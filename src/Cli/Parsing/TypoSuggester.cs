using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Cli.Parsing;

/// <summary>Finds the command, option, value or runbook that a user most likely meant.</summary>
internal static class TypoSuggester
{
    // In a shorter word, two edits can turn it into almost any other short word.
    private const int MinLengthForOtherInitial = 5;

    /// <summary>Returns the closest candidate, or null if none is close. Swapped letters count as closer than other mistakes.</summary>
    internal static string? FindClosest(string word, IEnumerable<string> candidates)
    {
        var typed = Normalize(word);
        var names = candidates.Where(c => Normalize(c).Length > 1 && typed.Length > 1).DistinctBy(Normalize).ToDictionary(Normalize);
        var match = names.Keys.FirstOrDefault(name => name[0] == typed[0] && name.Length < 10 && name.Order().SequenceEqual(typed.Order()))
            ?? SpellingSuggester.FindClosestMatch(typed, names.Keys.Where(name => name[0] == typed[0] || typed.Length >= MinLengthForOtherInitial))
            ?? names.Keys.FirstOrDefault(name => typed.Length > 2 && name.StartsWith(typed, StringComparison.Ordinal));
        return match is null ? null : names[match];
    }

    /// <summary>Returns the saved runbook that is closest to the one on the command line, or null.</summary>
    internal static async Task<string?> SuggestRunbookAsync(ApiCommandContext call)
    {
        var typed = call.Parsed.CommandResult.Command.Arguments.OfType<Argument<string>>().FirstOrDefault(a => a.Name == "RUNBOOK") is { } argument
            ? call.GetValue(argument)
            : ConnectionOptions.FindValue(call.Parsed, "--runbook") ?? ConnectionOptions.FindValue(call.Parsed, "--use");
        if (typed is null) return null;
        typed = RunbookIds.Normalize(typed);
        try
        {
            var runbooks = await call.Client.Runbooks.GetAllAsync(call.CancellationToken);
            var ids = runbooks.Items.Select(r => r.RunbookId).ToList();
            return ids.Contains(typed) ? null : FindClosest(typed, ids);
        }
        catch (CliFailureException)
        {
            return null;
        }
    }

    private static string Normalize(string name) => name.TrimStart('-').Replace('-', '_').ToLowerInvariant();
}
