using System.CommandLine;
using Cavra.Actors.Cli.Accounts;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Implements <c>cavra evidence token</c>, which gives an auditor a token for scripts.</summary>
internal static class AuditTokenCommand
{
    internal static Command Create(CliContext context)
    {
        var expires = AccountTokenCommands.CreateExpiresInOption();
        var revoke = new Option<bool>("--revoke") { Description = "Revoke your token without creating another" };
        var command = new Command(
            "token",
            "Create a read-only auditor's token for your scripts\nIt is printed once, and replaces your earlier token.") { expires, revoke };
        return command.WithApiHandler(context, "auditor", async call =>
        {
            var token = call.Client.Audit.Token;
            if (call.GetValue(revoke))
            {
                var account = await token.DeleteAsync(call.CancellationToken);
                return call.Printer.PrintResponse(account, $"revoked the token of account {account.Name}");
            }

            var body = new TokenRequest { ExpiresAt = LifetimeOptionHelper.FormatExpiry(context, call.GetValue(expires)) };
            return AccountTokenCommands.PrintNewToken(call, await token.PostAsync(body, call.CancellationToken));
        });
    }
}
