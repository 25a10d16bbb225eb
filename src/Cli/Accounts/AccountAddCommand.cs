using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Accounts;

/// <summary>Implements <c>cavra account add</c>.</summary>
internal sealed class AccountAddCommand(CliContext context)
{
    private readonly Argument<string> _name = AccountCommands.AccountResource.CreateNameArgument();

    private readonly Option<string> _kind = new("--kind")
    {
        Description = "Type of service account: `account` (a script or pipeline) or `agent` (an AI agent)",
        DefaultValueFactory = _ => "account",
        HelpName = "account|agent",
    };

    private readonly Option<string?> _owner = new("--owner")
    {
        Description = "Person responsible for the account (default: you). The owner cannot approve runs that the account starts.",
        HelpName = "NAME",
    };

    private readonly Option<string?> _team = new("--team") { Description = "Team to contact about the account", HelpName = "NAME" };
    private readonly Option<string?> _description = new("--description") { Description = "Purpose of the account", HelpName = "TEXT" };

    private readonly Option<string[]> _roles =
        CreateRepeatableOption("--role", "Role to grant: viewer or operator (repeatable; default: operator)", "ROLE");

    private readonly Option<string[]> _runbooks =
        CreateRepeatableOption("--runbook", "ID of a runbook that the account may run, or a pattern such as 'rb-disk-*' (repeatable; default: "
            + "all runbooks)", "ID");

    private readonly Option<string[]> _environments =
        CreateRepeatableOption("--environment", "Environment in which the account may start runs (repeatable; default: all "
            + "environments)", "dev|staging|prod");

    private readonly Option<int?> _startsPerDay = new("--starts-per-day")
    {
        Description = "Maximum number of runs that the account can start in 24 hours (default for AI agents: 50)",
        HelpName = "N",
    };

    private readonly Option<int?> _startsPerHost = new("--starts-per-host")
    {
        Description = "Maximum number of runs that the account can start on any single host in 24 hours",
        HelpName = "N",
    };

    private readonly Option<int?> _readsPerDay = new("--reads-per-day")
    {
        Description = "Maximum number of proven reads in 24 hours, which do not count as starts (default: 20 times --starts-per-day)",
        HelpName = "N",
    };

    private readonly Option<bool?> _readOnly = new("--read-only") { Description = "Allow only runs that are proven to change nothing" };

    private readonly Option<TimeSpan?> _expires =
        LifetimeOptionHelper.CreateDurationOption("--expires-in", "Account lifetime, such as 30d or 12h (default: never expires)");

    private readonly Option<bool> _replace = new("--replace")
    {
        Description = "If the account already exists, overwrite its settings with the options in this command. Its tokens remain valid.",
    };

    internal static Command Create(CliContext context) => new AccountAddCommand(context).BuildCommand();

    private Command BuildCommand()
    {
        _kind.AcceptOnlyFromAmong("account", "agent");
        _roles.AcceptOnlyFromAmong("viewer", "operator");
        _environments.Aliases.Add("-e");
        _environments.AcceptOnlyFromAmong("dev", "staging", "prod");
        var command = new Command("add", "Add a service account for a script, pipeline or AI agent")
        {
            _name, _kind, _owner, _team, _description, _roles, _runbooks, _environments, _startsPerDay, _startsPerHost, _readsPerDay,
            _readOnly, _expires, _replace,
        };
        return command.WithApiHandler(context, "admin", AddAccountAsync);
    }

    private async Task<int> AddAccountAsync(ApiCommandContext call)
    {
        var request = new AccountRequest
        {
            Kind = call.GetValue(_kind),
            Owner = call.GetValue(_owner),
            Team = call.GetValue(_team),
            Description = call.GetValue(_description),
            Roles = NullIfEmpty(call.GetValue(_roles)),
            Runbooks = NullIfEmpty(call.GetValue(_runbooks)),
            Environments = NullIfEmpty(call.GetValue(_environments)),
            StartsPerDay = call.GetValue(_startsPerDay),
            StartsPerHostPerDay = call.GetValue(_startsPerHost),
            ReadsPerDay = call.GetValue(_readsPerDay),
            ReadOnly = call.GetValue(_readOnly),
            ExpiresAt = LifetimeOptionHelper.FormatExpiry(context, call.GetValue(_expires)),
            Version = call.GetValue(_replace) ? null : 0,
        };
        var stored = await call.Client.Accounts[call.GetValue(_name)].PutAsync(request, call.CancellationToken);
        await AccountCommands.PrintCheckedAccountAsync(call, stored);
        if (stored.Tokens.Count == 0)
            call.Printer.PrintStatus(
                $"To create a token for this account, run: {CliExecutable.Name} account token create {stored.Name}");
        return ExitCodes.Ok;
    }

    private static Option<string[]> CreateRepeatableOption(string name, string description, string helpName) =>
        new(name) { Description = description, HelpName = helpName };

    private static string[]? NullIfEmpty(string[]? values) => values is [] ? null : values;
}
