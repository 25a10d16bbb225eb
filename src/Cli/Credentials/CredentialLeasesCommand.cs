using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Credentials;

/// <summary>Implements <c>cavra credential leases</c>, which lists the credentials that each step held.</summary>
internal static class CredentialLeasesCommand
{
    internal static Command Create(CliContext context)
    {
        var run = new Runs.RunIdOption("--run") { Description = "Show only the leases of this run (a run ID or ticket ID)", HelpName = "ID" };
        var gaps = new Option<bool>("--gaps") { Description = "Show only leases that are still active or are not confirmed as revoked" };
        var command = new Command(
            "leases",
            "List credential leases\n"
                + "A lease is a worker's temporary access to a credential for one step. The command lists the latest 200 leases. If you specify "
                + "--run or --gaps, it lists all matching leases.") { run, gaps };
        return command.WithApiHandler(context, "operator", async call =>
        {
            var options = new CredentialsLeasesGetOptions { Limit = 200, SessionId = call.GetValue(run), Gaps = call.GetValue(gaps) ? true : null };
            var isFiltered = options.SessionId is not null || options.Gaps is not null;
            var leases = call.Client.Credentials.Leases;
            return call.Printer.PrintPage(
                isFiltered ? await leases.GetAllAsync(options, call.CancellationToken) : await leases.GetAsync(options, call.CancellationToken),
                call.GetValue(gaps) ? "all credential leases are confirmed as revoked" : "no leases",
                new("RUN", lease => lease.SessionId.ToText()),
                new("STEP", lease => lease.StepNumber.ToText() + (lease.IsRollback ? " (rollback)" : "")),
                new("CREDENTIAL", lease => lease.CredentialId),
                new("WORKER", lease => lease.WorkerId) { IsOptional = true },
                new("STATE", lease => lease.State),
                new("GRANTED", lease => lease.GrantedAt.ToLocalTimeText()),
                new("UNTIL", lease => (lease.State is "revoked" or "failed" ? lease.EndedAt : lease.ExpiresAt).ToLocalTimeText()),
                new("VAULT LEASE", lease => lease.VaultLeaseId),
                new("DETAIL", lease => lease.Detail));
        });
    }

    /// <summary>Returns a warning for each credential that a run leased and that may still be valid.</summary>
    internal static IEnumerable<string> FormatLeaseGapWarnings(SessionView session)
    {
        foreach (var gap in session.LeaseGaps)
            yield return $"warning: credential {gap.CredentialId} of step {gap.StepNumber} may still be valid "
                + $"({gap.State}){(gap.Detail is { Length: > 0 } detail ? ": " + detail : "")}";
        if (session.LeaseGaps.Count > 0)
            yield return $"  details: {CliExecutable.Name} credential leases --run {session.SessionId} --gaps";
    }
}
