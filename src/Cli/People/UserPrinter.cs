using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Proposals;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.People;

/// <summary>Prints users, the outcomes of changes to them, and invitation links.</summary>
internal static class UserPrinter
{
    internal static async Task<int> PrintListAsync(ApiCommandContext call)
    {
        var list = await call.Client.Users.GetAsync(call.CancellationToken);
        if (call.Printer.TryPrintJson(list)) return ExitCodes.Ok;
        List<TableColumn<BuiltInUser>> columns =
        [
            new("USER", user => user.Name),
            new("NAME", user => user.DisplayName),
            new("STATE", user => DescribeState(user, list)),
            new("ROLES", user => string.Join(',', user.Roles)),
            new("GROUPS", user => string.Join(',', user.Groups)),
        ];
        if (list.Has(nameof(list.WithPassword))) columns.Add(new("PASSWORD", user => list.WithPassword.Contains(user.Name) ? "yes" : "no"));
        if (list.ProviderIssuer.Length > 0) columns.Add(new("AT PROVIDER", user => DescribeLink(user, list.ProviderIssuer)));
        call.Printer.PrintTable(list.Items, "no built-in accounts, so people and roles come from the identity provider", [.. columns]);
        foreach (var user in list.Items.Where(user => user.IsInvitationDue))
            call.Printer.PrintStatus($"{user.InvitedBy} can get a link with: {CliExecutable.Name} user invitation {ShellQuoting.Quote(user.Name)}");
        return ExitCodes.Ok;
    }

    internal static async Task PrintOutcomeAsync(ApiCommandContext call, UserChangeOutcome outcome)
    {
        if (outcome.Proposal.Exists)
        {
            await WaitingProposalPrinter.PrintAsync(call, "user", outcome.Proposal.ProposalId);
            if (outcome.Proposal.After.State == UserStateValues.Invited)
                call.Printer.PrintStatus($"whoever accepts it gets the link for {outcome.Proposal.After.Name}");
            if (outcome.Proposal is { Action: UserActionValues.Reset or UserActionValues.Enable, After: var lost } && lost.Roles.Contains("admin"))
                call.Printer.PrintStatus($"if no other admin can sign in, run on the server: sudo cavra user recover {ShellQuoting.Quote(lost.Name)}");
            return;
        }

        var user = outcome.User;
        var groups = user.Groups.Count == 0 ? "" : "; groups: " + string.Join(", ", user.Groups);
        call.Printer.PrintLine($"{user.Name}: {user.State} ({string.Join(", ", user.Roles.DefaultIfEmpty("no role"))}{groups})");
        PrintRevocation(call.Printer, outcome.Ended, outcome.ContinuingRuns);
        foreach (var block in outcome.BlockedSchedules)
            call.Printer.PrintLine($"schedule {block.Schedule} is blocked; see: {CliExecutable.Name} schedule show {block.Schedule}");
        await PrintDueLinkAsync(call, user);
    }

    /// <summary>Lists what removing a person or service account ended, and what it left running.</summary>
    internal static void PrintRevocation(CliOutputPrinter printer, IEnumerable<string> ended, IEnumerable<long> continuingRuns)
    {
        foreach (var item in ended) printer.PrintLine("ended " + item);
        foreach (var run in continuingRuns)
            printer.PrintLine($"run {run} has begun to make changes, and continues; to stop it: {CliExecutable.Name} run cancel {run}");
    }

    /// <summary>Prints the user's invitation link, if it is waiting for the caller.</summary>
    internal static async Task PrintDueLinkAsync(ApiCommandContext call, BuiltInUser user)
    {
        if (!user.IsInvitationDue) return;
        var me = await call.Client.Me.GetAsync(call.CancellationToken);
        if (me.Subject != user.InvitedBy) return;
        await FetchAndPrintLinkAsync(call, user.Name);
        if (me is { SinglePerson: true } || !user.IsUnconfirmed || !user.Roles.Contains("operator")) return;
        call.Printer.PrintStatus("before you can approve their runs or they can be on call, they must sign in and another admin must run:");
        call.Printer.PrintStatus($"  {CliExecutable.Name} user confirm {ShellQuoting.Quote(user.Name)}");
    }

    internal static async Task<int> FetchAndPrintLinkAsync(ApiCommandContext call, string name) =>
        PrintLink(call.Printer, await call.Client.Users[name].Invitation.PostAsync(call.CancellationToken));

    internal static int PrintLink(CliOutputPrinter printer, InvitationAnswer link) => printer.PrintResponse(link, () =>
    {
        printer.PrintStatus($"send this link to {link.Name} only. It works once, until {link.ExpiresAt.ToLocalTimeText()}:");
        printer.PrintLine(link.Url);
    });

    private static string DescribeLink(BuiltInUser user, string issuer)
    {
        if (user.ProviderIssuer != issuer) return "not linked yet";
        return user.ProviderSubject.Length == 0 ? "none" : user.ProviderSubject;
    }

    private static string DescribeState(BuiltInUser user, UserList list)
    {
        if (list.ExpiredInvitations.Contains(user.Name)) return "invitation expired";
        return user is { IsUnconfirmed: true, State: UserStateValues.Active } ? "unconfirmed" : user.State;
    }
}
