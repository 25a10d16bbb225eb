using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Accounts;
using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Assurance;
using Cavra.Actors.Cli.BreakGlass;
using Cavra.Actors.Cli.Completion;
using Cavra.Actors.Cli.Credentials;
using Cavra.Actors.Cli.Dev.Cluster;
using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.Cli.Dev.GameDay;
using Cavra.Actors.Cli.Dev.StaticConsole;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Dev.Verify;
using Cavra.Actors.Cli.Evidence;
using Cavra.Actors.Cli.Hooks;
using Cavra.Actors.Cli.Hosts;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Kubernetes;
using Cavra.Actors.Cli.Mcp;
using Cavra.Actors.Cli.Notifications;
using Cavra.Actors.Cli.OnCall;
using Cavra.Actors.Cli.Policy;
using Cavra.Actors.Cli.Retention;
using Cavra.Actors.Cli.Runbooks;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Schedules;
using Cavra.Actors.Cli.Sources;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tokens;
using Cavra.Actors.Cli.Workers;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Cli;

/// <summary>Builds the <c>cavra</c> command tree, parses the arguments and runs the selected command.</summary>
internal static partial class CliApplication
{
    internal static async Task<int> RunAsync(string[] args, CliContext context)
    {
        var root = CreateRootCommand(context);
        var result = Parse(root, args);
        if (result.Errors.Count > 0)
        {
            foreach (var error in result.Errors)
                await context.Error.WriteLineAsync("cavra: " + TerminalTextEscaper.EscapeLine(FormatParseError(error.Message)));
            foreach (var suggestion in SuggestCommands(root, result)) await context.Error.WriteLineAsync($"cavra: did you mean {suggestion}?");
            await context.Error.WriteLineAsync($"cavra: see {GetCommandPath(result.CommandResult)} --help");
            return ExitCodes.Usage;
        }
        try
        {
            var configuration = new InvocationConfiguration
            {
                Output = context.Out,
                Error = context.Error,
                EnableDefaultExceptionHandler = false,
                // Commands handle Ctrl-C themselves: `watch` reports that the run continues, and `up` shuts down gracefully.
                ProcessTerminationTimeout = null,
            };
            return await result.InvokeAsync(configuration, context.CancellationToken);
        }
        catch (CliFailureException failure)
        {
            await context.Error.WriteLineAsync("cavra: error: " + TerminalTextEscaper.EscapeMultiline(failure.Message));
            return failure.ExitCode;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A file system error that the command did not handle. The exception message already includes the path.
            await context.Error.WriteLineAsync("cavra: error: " + TerminalTextEscaper.EscapeLine(e.Message));
            return ExitCodes.Failed;
        }
        catch (OperationCanceledException) when (context.CancellationToken.IsCancellationRequested)
        {
            return ExitCodes.StillRunning;
        }
    }

    /// <summary>Parses arguments with response files disabled, so that a value such as <c>@daily</c> is treated as plain text.</summary>
    internal static ParseResult Parse(Command root, IReadOnlyList<string> args) => root.Parse(args, new() { ResponseFileTokenReplacer = null });

    /// <summary>Rewrites the parser's conversion errors, which mention .NET type names that mean nothing to users.</summary>
    private static string FormatParseError(string message) =>
        ConversionErrorRegex().Match(message) is { Success: true } match
            ? $"invalid value '{match.Groups["value"]}' for {match.Groups["place"]}"
                + (match.Groups["type"].Value.Contains("Int", StringComparison.Ordinal) ? ": expected an integer" : "")
            : message;

    [GeneratedRegex(
        "^Cannot parse argument '(?<value>.*)' for (command|option) (?<place>'.*') as expected type '(?<type>.*)'",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex ConversionErrorRegex();

    internal static Command CreateRootCommand(CliContext context)
    {
        // Avoid `RootCommand`, which would show the executable's file name in every usage line.
        var root = new Command("cavra", "Cavra runs operational runbooks safely, with policy checks, approvals, rollback and signed evidence.")
        {
            new HelpOption { Action = new GroupedHelpAction() },
            new VersionOption { Action = new PrintVersionAction() },
            RunCommands.Create(context),
            InvestigateCommand.Create(context),
            DoCommand.Create(context),
            ApprovalCommands.CreateApproveCommand(context),
            ApprovalCommands.CreateRejectCommand(context),
            ApprovalCommands.CreateListCommand(context),
            WorkerCommands.Create(context),
            RunbookCommands.Create(context),
            PolicyCommands.Create(context),
            CredentialCommands.Create(context),
            HostCommands.Create(context),
            KubeCommands.Create(context),
            SourceCommands.Create(context),
            ScheduleCommands.Create(context),
            HookCommands.Create(context),
            AccountCommands.Create(context),
            McpCommand.Create(context),
            EvidenceCommands.Create(context),
            RetentionCommands.Create(context),
            NotificationCommands.Create(context),
            BreakGlassCommands.Create(context),
            OnCallCommand.Create(context),
            AssuranceCommands.Create(context),
            SaasCommands.Create(context),
            VerifyCommand.Create(context),
            GameDayCommand.Create(context),
            DevCommands.Create(context),
            DemoCommand.Create(context),
            ConsoleExportCommand.Create(context),
            UpCommand.Create(context),
            ClusterCommand.Create(context),
            DownCommand.Create(context),
            ResetCommand.Create(context),
            CompletionCommand.Create(context),
        };
        return root;
    }

    /// <summary>Suggests full commands when the user omits the command group, such as <c>cavra run why</c> for <c>cavra why</c>.</summary>
    private static IEnumerable<string> SuggestCommands(Command root, ParseResult result) =>
        from noun in root.Subcommands
        where result.CommandResult.Command == root && result.UnmatchedTokens.Count > 0
        from verb in noun.Subcommands
        where verb.Name == result.UnmatchedTokens[0]
        select $"cavra {noun.Name} {verb.Name}";

    private sealed class PrintVersionAction : SynchronousCommandLineAction
    {
        public override int Invoke(ParseResult parseResult)
        {
            parseResult.InvocationConfiguration.Output.WriteLine(ProductVersion.FullVersion);
            return ExitCodes.Ok;
        }
    }

    private static string GetCommandPath(System.CommandLine.Parsing.CommandResult command)
    {
        var names = new Stack<string>();
        for (System.CommandLine.Parsing.SymbolResult? current = command; current is not null; current = current.Parent)
        {
            if (current is System.CommandLine.Parsing.CommandResult commandResult) names.Push(commandResult.Command.Name);
        }
        return string.Join(' ', names);
    }
}
