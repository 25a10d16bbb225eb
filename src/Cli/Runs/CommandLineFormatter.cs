using System.CommandLine.Parsing;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Repeats the user's command line with the option that it lacks, so that it can be pasted.</summary>
internal static class CommandLineFormatter
{
    internal static string FormatWith(ApiCommandContext call, string option)
    {
        var tokens = call.Parsed.Tokens;
        var names = tokens.TakeWhile(token => token.Type == TokenType.Command).Select(token => token.Value).ToList();
        // A bearer token must never be printed.
        var arguments = tokens.Index().Skip(names.Count).Where(t => !IsTokenOption(t.Item) && (t.Index == 0 || !IsTokenOption(tokens[t.Index - 1])))
            .Select(t => ShellQuoting.Quote(t.Item.Value));
        return string.Join(' ', [CliExecutable.Name, .. names, option, .. arguments]);
    }

    /// <summary>Restates the server's request for a ticket in terms of options.</summary>
    internal static string FormatTicketRequired(ApiCommandContext call, string reason) =>
        $"{ApiError.TicketRequired}: {reason} Replace TICKET with its ID:\n  {FormatWith(call, "--ticket TICKET")}";

    /// <summary>Returns the server's reason without its last sentence, which names an API field.</summary>
    internal static string GetTicketReason(CliFailureException error) => error.Problem.GetText("detail").Split(" Specify one ")[0];

    private static bool IsTokenOption(Token token) => token is { Type: TokenType.Option, Value: "--token" };
}
