using System.CommandLine;
using System.CommandLine.Parsing;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Completion;

/// <summary>Completes resource names from an API list. Silently returns no completions if the API does not respond quickly.</summary>
/// <param name="ListPath">The API path of the list.</param>
/// <param name="NameField">The JSON field that identifies a resource on the command line.</param>
/// <param name="DescriptionFields">The JSON fields to show as the completion's description.</param>
internal sealed record ApiNameCompleter(string ListPath, string NameField, params string[] DescriptionFields)
{
    // Keep this timeout short: the user has just pressed Tab and is waiting.
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1);

    private static readonly ApiNameCompleter Sessions = new(
        "/api/v1/executions?limit=50&steps=false", "session_id", "runbook_id", "ticket_id", "state");
    private static readonly ApiNameCompleter SessionsAwaitingApproval = Sessions with
    {
        ListPath = Sessions.ListPath + "&state=waiting_for_approval"
    };

    /// <summary>The completers, keyed by the argument, option or command name that appears in the help text.</summary>
    private static readonly Dictionary<string, ApiNameCompleter> CompletersByKeyword = new(StringComparer.Ordinal)
    {
        ["run"] = Sessions,
        ["evidence"] = Sessions,
        ["approve"] = SessionsAwaitingApproval,
        ["reject"] = SessionsAwaitingApproval,
        ["ticket"] = Sessions with { NameField = "ticket_id", DescriptionFields = ["runbook_id", "state"] },
        ["runbook"] = new("/api/v1/runbooks?limit=200", "runbook_id", "title"),
        ["cluster"] = new("/api/v1/kube-clusters?limit=200", "name", "environment", "server"),
        ["host"] = new("/api/v1/hosts?limit=200&text=", "name", "environment", "address"),
        ["worker"] = new("/api/v1/workers?limit=200", "worker_id", "state", "environments"),
        ["credential"] = new("/api/v1/credentials?limit=200", "credential_id", "scope"),
        ["schedule"] = new("/api/v1/schedules?limit=200", "name", "runbook_id"),
        ["source"] = new("/api/v1/sources?limit=200", "name", "url"),
        ["hook"] = new("/api/v1/hooks?limit=200", "name", "kind"),
        ["account"] = new("/api/v1/accounts?limit=200", "name", "kind", "owner"),
    };

    /// <summary>Returns the resource names that are valid values for an argument or option.</summary>
    internal static async Task<IEnumerable<(string Word, string About)>> GetCompletionsAsync(
        CliContext context, ParseResult parsed, Symbol symbol, string prefix, CancellationToken cancellationToken)
    {
        if (!CompletersByKeyword.TryGetValue(GetKeyword(parsed, symbol), out var completer))
            return [];
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(RequestTimeout);
        try
        {
            using var api = new ApiClient(new ConnectionResolver(context, ConnectionOptions.Read(parsed), "all_roles").Resolve());
            var page = await api.GetAsync(completer.ListPath + (completer.ListPath.EndsWith('=') ? Uri.EscapeDataString(prefix) : ""), timeout.Token);
            return page.GetItems("items").Select(item => (Word: item.GetText(completer.NameField), completer.FormatDescription(item)))
                .DistinctBy(found => found.Word);
        }
        catch (Exception e) when (e is CliFailureException or OperationCanceledException)
        {
            return [];
        }
    }

    private string FormatDescription(JsonElement item) =>
        string.Join("  ", DescriptionFields.Select(field => item.GetText(field)).Where(text => text.Length > 0));

    /// <summary>
    /// Returns the keyword that selects a completer: the name of the option or argument. A generic ID argument uses the top-level command
    /// instead, such as <c>run</c> for <c>cavra run show ID</c>.
    /// </summary>
    private static string GetKeyword(ParseResult parsed, Symbol symbol)
    {
        if (symbol is Option) return symbol.Name.TrimStart('-');
        if (symbol.Name is not ("ID" or "A" or "B")) return symbol.Name.ToLowerInvariant();
        var command = parsed.CommandResult;
        while (command is { Parent: CommandResult { Parent: not null } parent, Command.Name: not ("approve" or "reject") }) command = parent;
        return command.Command.Name;
    }
}
