using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>An option of the worker's own, for the options page. Options that host and worker share stand with the host's.</summary>
/// <param name="Variable">Environment variable.</param>
/// <param name="Argument">Argument, if there is one.</param>
/// <param name="Default">Default; empty for none.</param>
/// <param name="Bounds">What is allowed, for people.</param>
/// <param name="Meaning">What it does, for people.</param>
public sealed record WorkerOption(string Variable, string Argument, string Default, string Bounds, string Meaning);

/// <summary>Every option that only workers have.</summary>
public static class WorkerOptionTable
{
    private static readonly AgentOptions Absent = AgentOptions.Default;

    /// <summary>All of them, in the order of the docs.</summary>
    public static IReadOnlyList<WorkerOption> All { get; } =
    [
        new("CAVRA_WORKER__NAME", "--name", "", "the CN of its certificate", "The worker's id."),
        new("CAVRA_WORKER__API", "--api", "", "an https address", "The agent port; several hosts separated by commas."),
        new("CAVRA_WORKER__TRANSPORT", "--transport", TransportSettings.WebSocket, "websocket or orleans",
            "With orleans, the worker is a grain client of the silos. For trusted machines only (docs/guides/workers.md)."),
        new("CAVRA_WORKER__GATEWAY", "--gateway", "", "HOST:PORT, separated by commas", "The silos' gateway ports, for the transport orleans."),
        new("CAVRA_WORKER__CERT", "--cert", "workers/NAME/worker.crt", "a path", "PEM of its certificate."),
        new("CAVRA_WORKER__KEY", "--key", "workers/NAME/worker.key", "a path", "PEM of its key."),
        new("CAVRA_WORKER__CA", "--ca", "workers/NAME/ca.crt", "a path", "PEM of the agent port's CA; no other is trusted."),
        new("CAVRA_WORKER__DATA", "--data", "workers/NAME/data", "a path", "Journal and work folders; must survive a restart."),
        new("CAVRA_WORKER__CAPABILITIES", "--capabilities", "", "names, separated by commas", "What runbooks may ask for."),
        new(
            "CAVRA_WORKER__ENVIRONMENTS",
            "--environments",
            string.Join(',', Absent.Environments.Select(e => e.WireName())),
            "dev, staging, prod, separated by commas",
            "Whose runs it takes."
        ),
        new("CAVRA_WORKER__SEGMENT", "--segment", Absent.Segment, "text", "Its network segment."),
        new("CAVRA_WORKER__MAX_CONCURRENCY", "--max-concurrency", Text(Absent.MaxConcurrency), "a number from 1 to 256", "Runs, and steps, at a time."),
        new(
            "CAVRA_WORKER__MAX_WAITING",
            "--max-waiting",
            Text(Absent.MaxWaiting),
            "a number from 0 to 256",
            "Runs that wait for a person and keep their place here while others need the worker."
        ),
        new(
            "CAVRA_WORKER__HOST_ACCESS",
            "--host-access",
            Absent.HostAccess.WireName(),
            "none, read or services",
            "What steps with `connector: host` may do to its machine."
        ),
        new("CAVRA_WORKER__LOG", "--log", "", "a path", "File of the log. Default: standard output."),
        new(
            "CAVRA_OUTPUT__LIMIT",
            "",
            Text(Absent.OutputLimitBytes),
            "bytes",
            "How much output of a step is kept: of more, its beginning and its end, with a mark between."
        ),
        new(
            "CAVRA_SANDBOX__PROOF_MAX_AGE",
            "",
            DurationText.Format(Absent.ProofMaxAge),
            "a duration from 1s to 24h",
            "Oldest sandbox proof with which a production step starts."
        ),
    ];

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
