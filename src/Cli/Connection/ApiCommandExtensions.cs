using System.CommandLine;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Connection;

/// <summary>The API client, printer and parsed arguments that are passed to the handler of an API command.</summary>
internal sealed record ApiCommandContext(
    CliContext Context, ApiClient Api, CliOutputPrinter Printer, ParseResult Parsed, CancellationToken CancellationToken)
{
    internal T GetValue<T>(Argument<T> argument) => Parsed.GetValue(argument)!;

    internal T? GetValue<T>(Option<T> option) => Parsed.GetValue(option);
}

/// <summary>Attaches a handler and the shared connection options to commands that call the API.</summary>
internal static class ApiCommandExtensions
{
    /// <summary>Adds the output and connection options to a command and sets its handler.</summary>
    /// <param name="defaultIdentity">The development identity to use if <c>--as</c> is not specified.</param>
    /// <param name="handler">The handler, which returns the exit code.</param>
    /// <param name="offlineHandler">A fallback handler for when no server is available. It receives the error message.</param>
    internal static Command WithApiHandler(
        this Command command, CliContext context, string defaultIdentity, Func<ApiCommandContext, Task<int>> handler,
        Func<ParseResult, CliOutputPrinter, string, Task<int>>? offlineHandler = null)
    {
        var output = CreateOutputOption();
        command.Add(output);
        return command.ConfigureApiHandler(context, defaultIdentity, parsed => parsed.GetValue(output) == "json", handler, offlineHandler);
    }

    /// <summary>Adds only the output and connection options, with a handler that does nothing.</summary>
    internal static Command WithApiOptions(this Command command, CliContext context) =>
        command.WithApiHandler(context, "", _ => Task.FromResult(ExitCodes.Ok));

    /// <summary>
    /// Adds the connection options and sets the handler, but omits the <c>--output</c> format option. Use it for commands that write raw
    /// output, such as a download that defines its own <c>--output</c>.
    /// </summary>
    internal static Command WithRawApiHandler(
        this Command command, CliContext context, string defaultIdentity, Func<ApiCommandContext, Task<int>> handler) =>
        command.ConfigureApiHandler(context, defaultIdentity, _ => false, handler, offlineHandler: null);

    // Create new option instances for each command. A shared option keeps a list of its parent commands and scans the whole list whenever
    // one is added.
    private static Command ConfigureApiHandler(
        this Command command, CliContext context, string defaultIdentity, Func<ParseResult, bool> isJson, Func<ApiCommandContext, Task<int>> handler,
        Func<ParseResult, CliOutputPrinter, string, Task<int>>? offlineHandler)
    {
        var identity = new Option<string?>("--as")
        {
            Description =
                "Test user to act as (local development instances only). The users are defined in dev.json: all_roles, viewer, operator, operator2, approver, "
                    + "approver2, operator_approver, admin, admin2, auditor or other_tenant",
            HelpName = "NAME",
        };
        var address = new Option<string?>("--api")
        {
            Description = "Server URL (default: the CAVRA_API environment variable, or the local instance started by `cavra up`)",
            HelpName = "URL",
        };
        var token = new Option<string?>("--token")
        {
            Description = "Bearer token (default: the CAVRA_TOKEN environment variable). Prefer the variable, because other users can see "
                + "command-line arguments in the process list.",
            HelpName = "TOKEN",
        };
        command.Add(identity);
        command.Add(address);
        command.Add(token);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var printer = new CliOutputPrinter(context, isJson(parsed));
            try
            {
                var target = ApiConnectionSettings.Resolve(
                    context, parsed.GetValue(address), parsed.GetValue(token), parsed.GetValue(identity), defaultIdentity);
                using var api = new ApiClient(target, context.Delay, printer.PrintStatus);
                return await handler(new ApiCommandContext(context, api, printer, parsed, cancellationToken));
            }
            catch (ApiUnreachableException e) when (offlineHandler is not null)
            {
                return await offlineHandler(parsed, printer, e.Message);
            }
        });
        return command;
    }

    internal static Option<string> CreateOutputOption()
    {
        var option = new Option<string>("--output", "-o")
        {
            Description = "Output format",
            DefaultValueFactory = _ => "table",
            HelpName = "json|table",
        };
        option.AcceptOnlyFromAmong("json", "table");
        return option;
    }
}
