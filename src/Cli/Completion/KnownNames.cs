using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Completion;

/// <summary>Completes resource names from an API list. Silently returns no completions if the API does not respond quickly.</summary>
/// <param name="Path">The API path of the list.</param>
/// <param name="Name">The JSON field that identifies a resource on the command line.</param>
/// <param name="About">The JSON fields to show as the completion's description.</param>
internal sealed record KnownNames(string Path, string Name, params string[] About)
{
    // Keep this timeout short: the user has just pressed Tab and is waiting.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private static readonly KnownNames Runs = new("/api/v1/executions?limit=50&steps=false", "session_id", "runbook_id", "ticket_id", "state");
    private static readonly KnownNames Waiting = Runs with { Path = Runs.Path + "&state=waiting_for_approval" };

    /// <summary>The completers, keyed by the argument, option or command name that appears in the help text.</summary>
    private static readonly Dictionary<string, KnownNames> ByWord = new(StringComparer.Ordinal)
    {
        ["run"] = Runs,
        ["evidence"] = Runs,
        ["approve"] = Waiting,
        ["reject"] = Waiting,
        ["ticket"] = Runs with { Name = "ticket_id", About = ["runbook_id", "state"] },
        ["runbook"] = new("/api/v1/runbooks?limit=200", "runbook_id", "title"),
        ["host"] = new("/api/v1/hosts?limit=200&text=", "name", "environment", "address"),
        ["worker"] = new("/api/v1/workers?limit=200", "worker_id", "state", "environments"),
        ["credential"] = new("/api/v1/credentials?limit=200", "credential_id", "scope"),
        ["schedule"] = new("/api/v1/schedules?limit=200", "name", "runbook_id"),
        ["source"] = new("/api/v1/sources?limit=200", "name", "url"),
        ["hook"] = new("/api/v1/hooks?limit=200", "name", "kind"),
        ["account"] = new("/api/v1/accounts?limit=200", "name", "kind", "owner"),
    };

    /// <summary>Returns the resource names that are valid values for an argument or option.</summary>
    internal static async Task<IEnumerable<(string Word, string About)>> Of(
        CliContext context, ParseResult parsed, Symbol symbol, string begun, CancellationToken stop)
    {
        if (!ByWord.TryGetValue(Word(parsed, symbol), out var known)) return [];
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(stop);
        bound.CancelAfter(Patience);
        try
        {
            var target = ApiTarget.Find(context, Given(parsed, "--api"), Given(parsed, "--token"), Given(parsed, "--as"), "all_roles");
            using var api = new ApiClient(target);
            var page = await api.GetAsync(known.Path + (known.Path.EndsWith('=') ? Uri.EscapeDataString(begun) : ""), bound.Token);
            return page.Items("items").Select(item => (Word: item.Text(known.Name), known.Tell(item))).DistinctBy(found => found.Word);
        }
        catch (Exception e) when (e is CliFailureException or OperationCanceledException)
        {
            return [];
        }
    }

    private string Tell(JsonElement item) => string.Join("  ", About.Select(field => item.Text(field)).Where(text => text.Length > 0));

    /// <summary>
    /// Returns the keyword that selects a completer: the name of the option or argument. A generic ID argument uses the top-level command
    /// instead, such as <c>run</c> for <c>cavra run show ID</c>.
    /// </summary>
    private static string Word(ParseResult parsed, Symbol symbol)
    {
        if (symbol is Option) return symbol.Name.TrimStart('-');
        if (symbol.Name is not ("ID" or "A" or "B")) return symbol.Name.ToLowerInvariant();
        return parsed.Tokens[0].Value;
    }

    private static string? Given(ParseResult parsed, string option) =>
        parsed.CommandResult.Command.Options.FirstOrDefault(o => o.Name == option) is { } known && parsed.GetResult(known) is { Tokens: [var value] }
            ? value.Value
            : null;
}
