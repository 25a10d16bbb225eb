using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Shell.Input;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Implements <c>cavra shell</c>, a local prompt whose lines become ordinary recorded runs.</summary>
internal sealed class ShellCommand
{
    private const string DatabasePrefix = "db:";
    private const string ClusterPrefix = "kube:";

    private readonly Argument<string> _target = new("TARGET")
    {
        Description = "Host, selector such as role=web, cluster or database. If two have the same name, write kube:NAME or db:NAME.",
    };
    private readonly Option<string?> _ticket = new("--ticket", "-t")
    {
        Description = "Ticket whose investigation records the commands (default: as in `cavra do`)",
        HelpName = "ID",
    };
    private readonly Option<string?> _environment = EnvironmentProfileSelector.CreateOption("that of the target");
    private readonly Option<string?> _reason = new("--reason", "-r") { Description = "Reason to show to approvers", HelpName = "TEXT" };
    private readonly Option<string?> _timeout = new("--timeout")
    {
        Description = "Timeout of each command (default: 1h for a change, 5m for a read, 30s for a query)",
        HelpName = "TIME",
    };

    internal static Command Create(CliContext context)
    {
        var instance = new ShellCommand();
        var command = new Command(
            "shell", "Work on hosts, a cluster or a database at a prompt\nReads run at once. Changes are queued for one approval.")
        {
            instance._target, instance._ticket, instance._environment, instance._reason, instance._timeout,
        };
        return command.WithRawApiHandler(context, "operator", instance.ExecuteAsync);
    }

    private static async Task<ShellTarget> OpenAsync(ApiCommandContext call, ShellSettings settings)
    {
        var name = settings.Target;
        if (name.StartsWith(DatabasePrefix, StringComparison.Ordinal))
            return await OpenDatabaseAsync(call, settings with { Target = name[DatabasePrefix.Length..] });
        if (name.StartsWith(ClusterPrefix, StringComparison.Ordinal))
            return await OpenClusterAsync(call, settings with { Target = name[ClusterPrefix.Length..] });
        try
        {
            return await OpenHostsAsync(call, settings);
        }
        catch (CliFailureException error) when (error.Code is not null)
        {
            if (await call.Client.Databases.ListAsync(call.CancellationToken).AnyAsync(database => database.Name == name, call.CancellationToken))
                return await OpenDatabaseAsync(call, settings);
            if (await call.Client.KubeClusters.ListAsync(call.CancellationToken).AnyAsync(cluster => cluster.Name == name, call.CancellationToken))
                return await OpenClusterAsync(call, settings);
            throw;
        }
    }

    private static async Task<ClusterShell> OpenClusterAsync(ApiCommandContext call, ShellSettings settings)
    {
        var cluster = await call.Client.KubeClusters[settings.Target].GetAsync(call.CancellationToken);
        PrintWelcome(call, settings, cluster.Name, cluster.Environment);
        return new(settings with { Environment = settings.Environment ?? cluster.Environment }, call.Context);
    }

    private static async Task<DatabaseShell> OpenDatabaseAsync(ApiCommandContext call, ShellSettings settings)
    {
        var database = await call.Client.Databases[settings.Target].GetAsync(call.CancellationToken);
        PrintWelcome(call, settings, database.Name, database.Environment);
        return new(settings with { Environment = settings.Environment ?? database.Environment }, SqlSubmitter.GetEngine(database.Engine));
    }

    private static async Task<HostShell> OpenHostsAsync(ApiCommandContext call, ShellSettings settings)
    {
        var submitter = new CommandSubmitter(settings.Ticket, settings.Environment);
        var preview = await submitter.PreviewAsync(call, new() { Command = "pwd", Hosts = [settings.Target], Shell = new() { Name = "new" } });
        if (preview.Problems is [var problem, ..])
            throw CliFailureException.WithCode(problem.Code, problem.Detail);
        var hosts = preview.Steps[0].Hosts;
        var shell = new HostShell(settings with { Environment = preview.Environment }, hosts);
        await shell.ConnectAsync(call);
        PrintWelcome(call, settings, RangeListFormatter.FormatNames([.. hosts]), preview.Environment);
        return shell;
    }

    private static void PrintWelcome(ApiCommandContext call, ShellSettings settings, string targets, string environment)
    {
        var ticket = settings.Ticket is null ? "" : $", {settings.Ticket}";
        if (call.Context.CanPrompt)
            call.Printer.PrintStatus($"{targets} ({environment}{ticket}). Reads run at once, and changes wait for :submit. See :help.");
    }

    private async Task<int> ExecuteAsync(ApiCommandContext call)
    {
        var ticket = call.GetValue(_ticket) ?? call.Context.GetVariable(InvestigationResolver.TicketVariableName);
        var settings = new ShellSettings(
            call.GetValue(_target), ticket, call.GetValue(_environment), call.GetValue(_reason), call.GetValue(_timeout));
        var target = await OpenAsync(call, settings);
        var history = new ShellHistory(call.Context, target is DatabaseShell ? "sql-history" : "shell-history");
        return await new ShellSession(target, new(call.Context, history)).RunAsync(call);
    }
}
