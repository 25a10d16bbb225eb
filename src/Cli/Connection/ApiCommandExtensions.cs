using System.CommandLine;
using Cavra.Actors.Cli.Refusals;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Connection;

/// <summary>The API client, printer and parsed arguments that are passed to the handler of an API command.</summary>
internal sealed record ApiCommandContext(
    CliContext Context, ApiClient Api, CliOutputPrinter Printer, ParseResult Parsed, CancellationToken CancellationToken)
{
    internal CavraClient Client => Api.Client;

    /// <summary>The run that each run argument or option refers to. Tickets are resolved before the handler starts.</summary>
    internal Dictionary<Symbol, long> RunIds { get; } = [];

    /// <summary>Whether the command may prompt for missing values.</summary>
    internal bool IsInteractive => !Printer.IsJson && TerminalPrompt.IsAvailable(Context);

    internal T GetValue<T>(Argument<T> argument) => Parsed.GetValue(argument)!;

    internal T? GetValue<T>(Option<T> option) => Parsed.GetValue(option);

    internal long GetValue(RunIdArgument argument) => RunIds[argument];

    internal long? GetValue(RunIdOption option) => FindRunId(option);

    /// <summary>Returns the run that an optional argument or option refers to, or null if it was not specified.</summary>
    internal long? FindRunId(Symbol symbol) => RunIds.TryGetValue(symbol, out var id) ? id : null;

    /// <summary>Lets the printer show names. Call it after the command's first request.</summary>
    internal Task LoadNamesAsync() => Printer.IsJson ? Task.CompletedTask : Printer.Names.LoadAsync(Api, CancellationToken);

    /// <summary>Prompts for a missing value on a terminal. In a script, fails and names the option.</summary>
    internal Task<string> AskOrFailAsync(string label, string option) => IsInteractive
        ? TerminalPrompt.AskAsync(Context, label, CancellationToken)
        : throw new CliFailureException($"{option} is required.", ExitCodes.Usage) { MissingOption = option };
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
        var output = new OutputOptions();
        output.AddToCommand(command);
        return command.ConfigureApiHandler(context, defaultIdentity, output, handler, offlineHandler);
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
        command.ConfigureApiHandler(context, defaultIdentity, output: null, handler, offlineHandler: null);

    private static Command ConfigureApiHandler(
        this Command command, CliContext context, string defaultIdentity, OutputOptions? output, Func<ApiCommandContext, Task<int>> handler,
        Func<ParseResult, CliOutputPrinter, string, Task<int>>? offlineHandler)
    {
        ConnectionOptions.AddToCommand(command, context);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var printer = output?.CreatePrinter(context, parsed) ?? new CliOutputPrinter(context, isJson: false);
            try
            {
                var target = new ConnectionResolver(context, ConnectionOptions.Read(parsed), defaultIdentity).Resolve();
                using var api = new ApiClient(target, context.Delay, printer.PrintStatus, context.Time);
                api.VersionCheck.Enable(context);
                return await InvokeAsync(new ApiCommandContext(context, api, printer, parsed, cancellationToken), handler);
            }
            catch (CliFailureException e) when (offlineHandler is not null && e is (ApiUnreachableException or ServerTooOldException))
            {
                return await offlineHandler(parsed, printer, e.Message.Split('\n')[0]);
            }
        });
        return command;
    }

    private static async Task<int> InvokeAsync(ApiCommandContext call, Func<ApiCommandContext, Task<int>> handler)
    {
        try
        {
            call.Api.GrantEdits.ConfirmAsync = warning => ConfirmEditAsync(call, warning);
            await RunIdResolver.ResolveAllAsync(call);
            return ConsoleLinks.TryOpenRequestedPage(call) ? ExitCodes.Ok : await handler(call);
        }
        catch (CliFailureException failure)
        {
            if (await RefusalFormatter.AddNextStepsAsync(call, failure) is { } advised) throw advised;
            throw;
        }
    }

    private static async Task<bool> ConfirmEditAsync(ApiCommandContext call, string warning)
    {
        call.Printer.PrintStatus("warning: " + warning);
        return !call.IsInteractive || await TerminalPrompt.ConfirmAsync(call.Context, "Save it anyway?", call.CancellationToken);
    }
}
