using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Credentials;

/// <summary>Implements <c>cavra credential leases</c>, which lists the credentials that each step held.</summary>
internal static class LeaseList
{
    internal static Command Create(CliContext context)
    {
        var run = new Option<long?>("--run") { Description = "Filter by run", HelpName = "ID" };
        var gaps = new Option<bool>("--gaps") { Description = "Show only leases that are not confirmed as revoked, including active leases" };
        var command = new Command("leases", "List the latest 200 credential leases, or all that match --run or --gaps") { run, gaps };
        return command.Acting(context, "operator", async call =>
        {
            var filter = (call.Value(run) is { } id ? $"&session_id={id}" : "") + (call.Value(gaps) ? "&gaps=true" : "");
            var path = "/api/v1/credentials/leases?limit=200" + filter;
            return call.Printer.Page(
                filter.Length > 0 ? await WholeList.Read(call, path) : await call.Api.GetAsync(path, call.Stop),
                call.Value(gaps) ? "all credential leases are confirmed as revoked" : "no leases",
                new Column("RUN", "session_id"),
                new Column("STEP", lease => lease.Text("step_number") + (lease.IsTrue("is_rollback") ? " (rollback)" : "")),
                new Column("CREDENTIAL", "credential_id"),
                new Column("WORKER", "worker_id"),
                new Column("STATE", "state"),
                new Column("GRANTED", lease => lease.Time("granted_at")),
                new Column("UNTIL", lease => lease.Time(lease.Text("state") is "revoked" or "failed" ? "ended_at" : "expires_at")),
                new Column("VAULT LEASE", "vault_lease_id"),
                new Column("DETAIL", "detail"));
        });
    }

    /// <summary>Returns a warning for each credential that a run leased and that may still be valid.</summary>
    internal static IEnumerable<string> DescribeGaps(JsonElement run)
    {
        foreach (var gap in run.Items("lease_gaps"))
            yield return $"warning: credential {gap.Text("credential_id")} of step {gap.Text("step_number")} may still be valid "
                + $"({gap.Text("state")}){(gap.Text("detail") is { Length: > 0 } detail ? ": " + detail : "")}";
        if (run.Items("lease_gaps").Any()) yield return $"  details: {ThisCommand.Name} credential leases --run {run.Text("session_id")} --gaps";
    }
}
