using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Accounts;
using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Assurance;
using Cavra.Actors.Cli.Backups;
using Cavra.Actors.Cli.BreakGlass;
using Cavra.Actors.Cli.Clouds;
using Cavra.Actors.Cli.Completion;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Credentials;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Dev.Cluster;
using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.Cli.Dev.GameDay;
using Cavra.Actors.Cli.Dev.StaticConsole;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Dev.Verify;
using Cavra.Actors.Cli.Doctor;
using Cavra.Actors.Cli.Editing;
using Cavra.Actors.Cli.Evidence;
using Cavra.Actors.Cli.Help;
using Cavra.Actors.Cli.Hooks;
using Cavra.Actors.Cli.Hosts;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Kubernetes;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Cli.Mcp;
using Cavra.Actors.Cli.Notifications;
using Cavra.Actors.Cli.OnCall;
using Cavra.Actors.Cli.Parsing;
using Cavra.Actors.Cli.People;
using Cavra.Actors.Cli.Policy;
using Cavra.Actors.Cli.Retention;
using Cavra.Actors.Cli.Runbooks;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Schedules;
using Cavra.Actors.Cli.Setup;
using Cavra.Actors.Cli.Shell;
using Cavra.Actors.Cli.Sources;
using Cavra.Actors.Cli.Teams;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tokens;
using Cavra.Actors.Cli.Upgrades;
using Cavra.Actors.Cli.Workers;
using Cavra.Actors.Cli.Wrap;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Cli;

/// <summary>Builds the <c>cavra</c> command tree, parses the arguments and runs the selected command.</summary>
internal static class CliApplication
{
    private static readonly (string Name, Func<CliContext, Command> Create)[] TopLevelCommands =
    [
        ("login", LoginCommand.Create),
        ("logout", ContextCommands.CreateLogoutCommand),
        ("whoami", ContextCommands.CreateWhoAmICommand),
        ("context", ContextCommands.Create),
        ("run", RunCommands.Create),
        ("cp", CopyCommand.Create),
        ("investigate", InvestigateCommand.Create),
        ("investigation", InvestigationCommands.Create),
        ("shell", ShellCommand.Create),
        ("do", DoCommand.Create),
        ("wrap", WrapCommand.Create),
        ("edit", EditCommand.Create),
        ("sql", SqlCommand.Create),
        ("approve", ApprovalCommands.CreateApproveCommand),
        ("reject", ApprovalCommands.CreateRejectCommand),
        ("approvals", context => ApprovalListCommand.Create(context, "approvals")),
        ("approval", ApprovalCommands.Create),
        ("worker", WorkerCommands.Create),
        ("setup", SetupCommand.Create),
        ("doctor", DoctorCommand.Create),
        ("runbook", RunbookCommands.Create),
        ("policy", PolicyCommands.Create),
        ("access", AccessCommands.Create),
        ("user", UserCommands.Create),
        ("credential", CredentialCommands.Create),
        ("host", HostCommands.Create),
        ("kube", KubeCommands.Create),
        ("db", DatabaseCommands.Create),
        ("cloud", CloudCommands.Create),
        ("source", SourceCommands.Create),
        ("schedule", ScheduleCommands.Create),
        ("hook", HookCommands.Create),
        ("account", AccountCommands.Create),
        ("mcp", McpCommand.Create),
        ("evidence", EvidenceCommands.Create),
        ("retention", RetentionCommands.Create),
        ("upgrade", UpgradeCheckCommand.Create),
        ("backup", BackupCommand.Create),
        ("restore", RestoreCommand.Create),
        ("notification", NotificationCommands.Create),
        ("grant", GrantCommands.Create),
        ("break-glass", BreakGlassCommands.Create),
        ("on-call", OnCallCommand.Create),
        ("assurance", AssuranceCommands.Create),
        ("saas", SaasCommands.Create),
        ("verify", VerifyCommand.Create),
        ("gameday", GameDayCommand.Create),
        ("dev", DevCommands.Create),
        ("demo", DemoCommand.Create),
        ("console", ConsoleCommand.Create),
        ("up", UpCommand.Create),
        ("cluster", ClusterCommand.Create),
        ("down", DownCommand.Create),
        ("reset", ResetCommand.Create),
        ("completion", CompletionCommand.Create),
        ("version", _ => new Command("version", "Show the Cavra version") { Action = new PrintVersionAction() }),
    ];

    internal static async Task<int> RunAsync(string[] args, CliContext context)
    {
        var root = CreateRootCommand(context, args.FirstOrDefault());
        var result = Parse(root, args);
        try
        {
            if (await LeadingHostResolver.RewriteAsync(context, root, args) is { } rewritten) result = Parse(root, rewritten);
            if (UsageErrorFormatter.GetErrors(result) is { Count: > 0 } errors)
            {
                foreach (var error in errors) await context.Error.WriteLineAsync("cavra: " + TerminalTextEscaper.EscapeLine(error));
                await context.Error.WriteLineAsync($"cavra: see {UsageErrorFormatter.FormatCommand(result)} --help");
                return ExitCodes.Usage;
            }
            LinuxOnlyCommands.EnsureSupported(context, result);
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
            var message = new ManualLinks(context, result).ReplacePaths(failure.Message);
            await context.Error.WriteLineAsync("cavra: error: " + TerminalTextEscaper.EscapeMultiline(message));
            return failure.ExitCode;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A file system error that the command did not handle. The exception message already includes the path.
            await context.Error.WriteLineAsync("cavra: error: " + TerminalTextEscaper.EscapeLine(e.Message));
            return ExitCodes.Failed;
        }
        catch (RegexMatchTimeoutException)
        {
            await context.Error.WriteLineAsync("cavra: error: the input is too complex to analyze. Shorten its longest lines, or split it.");
            return ExitCodes.Failed;
        }
        catch (OperationCanceledException) when (context.CancellationToken.IsCancellationRequested)
        {
            return ExitCodes.StillRunning;
        }
    }

    /// <summary>Parses arguments with response files disabled, so that a value such as <c>@daily</c> is treated as plain text.</summary>
    internal static ParseResult Parse(Command root, IReadOnlyList<string> args) =>
        root.Parse(CommandAliases.ExpandArguments(root, args), new() { ResponseFileTokenReplacer = null });

    /// <param name="firstArgument">If this is the name of a top-level command, only that command is built, which speeds up startup.</param>
    internal static Command CreateRootCommand(CliContext context, string? firstArgument = null)
    {
        // Avoid `RootCommand`, which would show the executable's file name in every usage line.
        var root = new Command("cavra", "Cavra is for fixing production. Reads just run, a colleague approves each change, and many can be undone.")
        {
            new HelpOption { Action = new GroupedHelpAction(context) },
            new VersionOption { Action = new PrintVersionAction() },
        };
        var selected = Array.FindAll(TopLevelCommands, command => command.Name == firstArgument);
        foreach (var (_, create) in selected.Length > 0 ? selected : TopLevelCommands) root.Add(create(context));
        CommandAliases.AddAll(root);
        return root;
    }

    private sealed class PrintVersionAction : SynchronousCommandLineAction
    {
        public override int Invoke(ParseResult parseResult)
        {
            parseResult.InvocationConfiguration.Output.WriteLine(ProductVersion.FullVersion);
            return ExitCodes.Ok;
        }
    }
}
