using System.CommandLine;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Connection;

/// <summary>What a command that talks to the API works with.</summary>
internal sealed record ApiCall(CliContext Context, ApiClient Api, Printer Printer, ParseResult Parsed, CancellationToken Stop)
{
    internal T Value<T>(Argument<T> argument) => Parsed.GetValue(argument)!;

    internal T? Value<T>(Option<T> option) => Parsed.GetValue(option);
}

/// <summary>Makes a command that talks to the API: adds the options that all of them have.</summary>
internal static class ApiCommand
{
    /// <param name="command">The command, with its own arguments and options.</param>
    /// <param name="defaultIdentity">The development identity when the person names none.</param>
    /// <param name="act">What it does; answers the exit code.</param>
    /// <param name="withoutApi">What it can do where there is no API; it has the reason.</param>
    internal static Command Acting(
        this Command command, CliContext context, string defaultIdentity, Func<ApiCall, Task<int>> act,
        Func<ParseResult, Printer, string, Task<int>>? withoutApi = null)
    {
        var output = CreateOutput();
        command.Add(output);
        return command.Calling(context, defaultIdentity, parsed => parsed.GetValue(output) == "json", act, withoutApi);
    }

    /// <summary>Its options alone.</summary>
    internal static Command Acting(this Command command, CliContext context) => command.Acting(context, "", _ => Task.FromResult(ExitCodes.Ok));

    /// <summary>The same for a command whose answer goes to a file: it has an <c>--output</c> of its own.</summary>
    internal static Command Saving(this Command command, CliContext context, string defaultIdentity, Func<ApiCall, Task<int>> act) =>
        command.Calling(context, defaultIdentity, _ => false, act, withoutApi: null);

    // Each command has options of its own: one that is in many keeps a list of them all, and reads it to its end for each new one.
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
