using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Accounts;

/// <summary>Implements <c>cavra account edit</c>.</summary>
internal sealed class AccountEditCommand() : ResourceEditCommand<ServiceAccount>(AccountCommands.AccountResource)
{
    protected override string[] ReadOnlyFields => ["enabled", "disabled_reason", "starts_in_last_day", "tokens", "created_at", "created_by"];

    internal static Command Create(CliContext context) => new AccountEditCommand().BuildCommand(context, "admin", AccountAddCommand.Create(context));

    protected override string? FindFieldName(string option) => option switch
    {
        "--role" => "roles",
        "--runbook" => "runbooks",
        "--environment" => "environments",
        "--starts-per-host" => "starts_per_host_per_day",
        "--expires-in" => "expires_at",
        _ => null,
    };

    protected override Task<Action<ResourceSettings>> ReadChangeAsync(ApiCommandContext call, Option option, ServiceAccount stored) =>
        option is Option<TimeSpan?> lifetime
            ? Task.FromResult(SetField(call, option, call.Context.Time.GetUtcNow() + call.GetValue(lifetime)))
            : base.ReadChangeAsync(call, option, stored);

    protected override async Task<int> CompleteAsync(ApiCommandContext call, ServiceAccount saved, ServiceAccount former)
    {
        await AccountCommands.PrintCheckedAccountAsync(call, saved);
        return ExitCodes.Ok;
    }
}
