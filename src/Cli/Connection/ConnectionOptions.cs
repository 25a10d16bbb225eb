using System.CommandLine;
using Cavra.Actors.Cli.Login;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// The options that select a server and a token. Each command has its own instances, because a shared option scans the list of its parent
/// commands whenever one is added.
/// </summary>
internal static class ConnectionOptions
{
    internal static void AddToCommand(Command command, CliContext context)
    {
        var contextName = new Option<string?>("--context")
        {
            Description = "Name of the context (a saved server URL and login) to use (default: CAVRA_CONTEXT, or the current context)",
            HelpName = "NAME",
        };
        contextName.CompletionSources.Add(_ => ContextCommands.GetContextNames(context));
        command.Add(contextName);
        command.Add(new Option<string?>("--api")
        {
            Description = "Server URL (default: CAVRA_API, the current context, or the local instance started by `cavra up`)",
            HelpName = "URL",
        });
        command.Add(new Option<string?>("--token")
        {
            Description = "Bearer token (default: CAVRA_TOKEN, or your saved login). Prefer the environment variable, because other users can see "
                + "command-line arguments in the process list.",
            HelpName = "TOKEN",
        });
        command.Add(new Option<string?>("--as")
        {
            Description = "Test user to act as on a local development instance: all_roles, viewer, operator, operator2, approver, approver2, "
                + "operator_approver, admin, admin2, auditor or other_tenant",
            HelpName = "NAME",
        });
    }

    internal static ConnectionArguments Read(ParseResult parsed) =>
        new(FindValue(parsed, "--api"), FindValue(parsed, "--token"), FindValue(parsed, "--as"), FindValue(parsed, "--context"));

    /// <summary>Returns the text that was given for an option of the selected command, or null.</summary>
    internal static string? FindValue(ParseResult parsed, string optionName) =>
        parsed.CommandResult.Command.Options.FirstOrDefault(o => o.Name == optionName) is { } option
            && parsed.GetResult(option) is { Tokens: [var value] }
            ? value.Value
            : null;
}
