using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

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
            var filter = (call.GetValue(run) is { } id ? $"&session_id={id}" : "") + (call.GetValue(gaps) ? "&gaps=true" : "");
            var path = "/api/v1/credentials/leases?limit=200" + filter;
            return call.Printer.PrintPage(
                filter.Length > 0 ? await PagedListReader.ReadAllPagesAsync(call, path) : await call.Api.GetAsync(path, call.CancellationToken),
                call.GetValue(gaps) ? "all credential leases are confirmed as revoked" : "no leases",
                new JsonTableColumn("RUN", "session_id"),
                new JsonTableColumn("STEP", lease => lease.GetText("step_number") + (lease.IsTrue("is_rollback") ? " (rollback)" : "")),
                new JsonTableColumn("CREDENTIAL", "credential_id"),
                new JsonTableColumn("WORKER", "worker_id") { IsOptional = true },
                new JsonTableColumn("STATE", "state"),
                new JsonTableColumn("GRANTED", lease => lease.GetLocalTimeText("granted_at")),
                new JsonTableColumn(
                    "UNTIL", lease => lease.GetLocalTimeText(lease.GetText("state") is "revoked" or "failed" ? "ended_at" : "expires_at")),
                new JsonTableColumn("VAULT LEASE", "vault_lease_id"),
                new JsonTableColumn("DETAIL", "detail"));
        });
    }

    /// <summary>Returns a warning for each credential that a run leased and that may still be valid.</summary>
    internal static IEnumerable<string> FormatLeaseGapWarnings(JsonElement session)
    {
        foreach (var gap in session.GetItems("lease_gaps"))
            yield return $"warning: credential {gap.GetText("credential_id")} of step {gap.GetText("step_number")} may still be valid "
                + $"({gap.GetText("state")}){(gap.GetText("detail") is { Length: > 0 } detail ? ": " + detail : "")}";
        if (session.GetItems("lease_gaps").Any())
            yield return $"  details: {CliExecutable.Name} credential leases --run {session.GetText("session_id")} --gaps";
    }
}
