using System.CommandLine;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Connection;

/// <summary>The API client, printer and parsed arguments that are passed to the handler of an API command.</summary>
internal sealed record ApiCall(CliContext Context, ApiClient Api, Printer Printer, ParseResult Parsed, CancellationToken Stop)
{
    internal T Value<T>(Argument<T> argument) => Parsed.GetValue(argument)!;

    internal T? Value<T>(Option<T> option) => Parsed.GetValue(option);
}

/// <summary>Attaches a handler and the shared connection options to commands that call the API.</summary>
internal static class ApiCommand
{
    /// <summary>Adds the output and connection options to a command and sets its handler.</summary>
    /// <param name="defaultIdentity">The development identity to use if <c>--as</c> is not specified.</param>
    /// <param name="act">The handler, which returns the exit code.</param>
    /// <param name="withoutApi">A fallback handler for when no server is available. It receives the error message.</param>
    internal static Command Acting(
        this Command command, CliContext context, string defaultIdentity, Func<ApiCall, Task<int>> act,
        Func<ParseResult, Printer, string, Task<int>>? withoutApi = null)
    {
        var output = CreateOutput();
        command.Add(output);
        return command.Calling(context, defaultIdentity, parsed => parsed.GetValue(output) == "json", act, withoutApi);
    }

    /// <summary>Adds only the output and connection options, with a handler that does nothing.</summary>
    internal static Command Acting(this Command command, CliContext context) => command.Acting(context, "", _ => Task.FromResult(ExitCodes.Ok));

    /// <summary>
    /// Adds the connection options and sets the handler, but omits the <c>--output</c> format option. Use it for commands that write raw
    /// output, such as a download that defines its own <c>--output</c>.
    /// </summary>
    internal static Command Saving(this Command command, CliContext context, string defaultIdentity, Func<ApiCall, Task<int>> act) =>
        command.Calling(context, defaultIdentity, _ => false, act, withoutApi: null);

    // Create new option instances for each command. A shared option keeps a list of its parent commands and scans the whole list whenever
    // one is added.
    private static Command Calling(
        this Command command, CliContext context, string defaultIdentity, Func<ParseResult, bool> isJson, Func<ApiCall, Task<int>> act,
        Func<ParseResult, Printer, string, Task<int>>? withoutApi)
    {
        var identity = new Option<string?>("--as")
        {
            Description =
                "Development identity from dev.json: all_roles, viewer, operator, operator2, approver, approver2, operator_approver, admin, admin2, "
                    + "auditor or other_tenant",
            HelpName = "NAME",
        };
        var address = new Option<string?>("--api")
        {
            Description = "Server URL (default: CAVRA_API, or the local instance started by `up`)",
            HelpName = "URL",
        };
        var token = new Option<string?>("--token")
        {
            Description = "Bearer token (default: CAVRA_TOKEN). Prefer the variable, because other users can see arguments in the process list.",
            HelpName = "TOKEN",
        };
        command.Add(identity);
        command.Add(address);
        command.Add(token);
        command.SetAction(async (parsed, stop) =>
        {
            var printer = new Printer(context, isJson(parsed));
            try
            {
                var target = ApiTarget.Find(context, parsed.GetValue(address), parsed.GetValue(token), parsed.GetValue(identity), defaultIdentity);
                using var api = new ApiClient(target, context.Delay, printer.Remark);
                return await act(new ApiCall(context, api, printer, parsed, stop));
            }
            catch (NoApiException e) when (withoutApi is not null)
            {
                return await withoutApi(parsed, printer, e.Message);
            }
        });
        return command;
    }

    internal static Option<string> CreateOutput()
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
