using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis.Network;

/// <summary>
/// Finds GET and HEAD requests whose URL names an action. It uses the analysis instead of the proof, which drops the text after a computed
/// part, as in <c>/jobs/$id/delete</c>.
/// </summary>
internal static class ActionRequestFinder
{
    public static bool IsHttpClient(string program) => program is "curl" or "wget";

    /// <summary>Returns the first action in a URL that the policy does not list as safe, or null.</summary>
    public static string? FindAction(StepCommand command, ImmutableArray<DeclaredTool> tools) =>
        CommandAnalyzer.Analyze(command, isOnHosts: true, tools: tools).Commands
            .Where(call => IsHttpClient(call.Program) && call is { AppearsReadOnly: true, HasVariants: false })
            .SelectMany(ListUrls)
            .Where(url => !IsDeclaredSafe(url, tools))
            .Select(url => UrlActionClassifier.FindAction(url.Text))
            .FirstOrDefault(action => action is not null);

    private static IEnumerable<ShellWord> ListUrls(AnalyzedCommand call)
    {
        // The proof has shown that computed words are no options.
        ShellWord[] arguments = [.. call.Arguments.Select(word => word with { Splits = false })];
        foreach (var rule in ReadOnlyProgramTable.Current.GetRules(call.Program))
        {
            if (rule.Syntaxes[^1].MatchArguments(arguments, out var parsed) != ReadOnlyMatchResult.ReadOnly)
                continue;
            var fields = parsed.GetOptionValues("--data-urlencode").Select(field => field.Text.Split('=', 2).Select(Uri.EscapeDataString));
            var query = string.Join('&', fields.Select(parts => string.Join('=', parts)));
            return parsed.Operands.Select(url => query.Length == 0 ? url : AppendQuery(url, query));
        }

        return arguments;
    }

    private static ShellWord AppendQuery(ShellWord url, string query)
    {
        var text = url.Text.Split('#')[0];
        return url with { Text = text + (text.Contains('?', StringComparison.Ordinal) ? '&' : '?') + query };
    }

    /// <summary>The proof does not know the profile, so it ignores entries that are limited to some.</summary>
    private static bool IsDeclaredSafe(ShellWord url, ImmutableArray<DeclaredTool> tools) => !tools.IsDefault
        && tools.Where(tool => IsHttpClient(tool.Program) && !tool.HasProfiles).SelectMany(tool => tool.Patterns)
            .Any(pattern => pattern is [var safeUrl] && MatchesUrl(safeUrl, url));

    private static bool MatchesUrl(string pattern, ShellWord url)
    {
        var isKnown = !url.Dynamic || url.IsPattern;
        if (!pattern.EndsWith('*'))
            return isKnown && url.Text == pattern;
        var start = isKnown ? url.Text : url.KnownStart ?? "";
        var hasCompleteHost = pattern.Split("://", 2)[^1].Contains('/', StringComparison.Ordinal);
        return hasCompleteHost && start.StartsWith(pattern[..^1], StringComparison.Ordinal)
            && !Uri.UnescapeDataString(url.Text).Contains("..", StringComparison.Ordinal);
    }
}
