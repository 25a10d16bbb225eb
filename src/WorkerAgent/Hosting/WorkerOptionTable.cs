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
        new("CAVRA_WORKER__NAME", "--name", "", "the common name (CN) of the worker's certificate", "The worker's ID."),
        new("CAVRA_WORKER__API", "--api", "", "an https URL", "The URL of the server's worker port. Separate multiple servers with commas."),
        new("CAVRA_WORKER__TRANSPORT", "--transport", TransportSettings.WebSocket, "websocket or orleans",
            "How the worker connects. With orleans, it connects directly to the silos; use this on trusted machines only (docs/guides/workers.md)."),
        new("CAVRA_WORKER__GATEWAY", "--gateway", "", "HOST:PORT, separated by commas", "The silos' gateway addresses, for the orleans transport."),
        new("CAVRA_WORKER__CERT", "--cert", "workers/NAME/worker.crt", "a path", "The worker's certificate (PEM file)."),
        new("CAVRA_WORKER__KEY", "--key", "workers/NAME/worker.key", "a path", "The worker's private key (PEM file)."),
        new("CAVRA_WORKER__CA", "--ca", "workers/NAME/ca.crt", "a path",
            "The CA certificate of the server's worker port (PEM file). No other CA is trusted."),
        new("CAVRA_WORKER__DATA", "--data", "workers/NAME/data", "a path",
            "The directory for the journal and working directories. It must persist across restarts."),
        new("CAVRA_WORKER__CAPABILITIES", "--capabilities", "", "names, separated by commas",
            "The capabilities that this worker offers to runbooks."),
        new(
            "CAVRA_WORKER__ENVIRONMENTS",
            "--environments",
            string.Join(',', Absent.Environments.Select(e => e.WireName())),
            "dev, staging, prod, separated by commas",
            "The environments whose runs this worker accepts."
        ),
        new("CAVRA_WORKER__SEGMENT", "--segment", Absent.Segment, "text", "The worker's network segment."),
        new("CAVRA_WORKER__MAX_CONCURRENCY", "--max-concurrency", Text(Absent.MaxConcurrency), "a number from 1 to 256",
            "The maximum number of concurrent runs and steps."),
        new(
            "CAVRA_WORKER__MAX_WAITING",
            "--max-waiting",
            Text(Absent.MaxWaiting),
            "a number from 0 to 256",
            "The maximum number of runs that stay assigned to this worker while they wait for a person, if other runs need the worker."
        ),
        new(
            "CAVRA_WORKER__HOST_ACCESS",
            "--host-access",
            Absent.HostAccess.WireName(),
            "none, read or services",
            "The access that steps with `connector: host` have to the worker's machine."
        ),
        new("CAVRA_WORKER__LOG", "--log", "", "a path", "The log file. Default: standard output."),
        new(
            "CAVRA_OUTPUT__LIMIT",
            "",
            Text(Absent.OutputLimitBytes),
            "bytes",
            "The maximum output stored per step. Longer output keeps its beginning and end, with a truncation marker between them."
        ),
        new(
            "CAVRA_SANDBOX__PROOF_MAX_AGE",
            "",
            DurationText.Format(Absent.ProofMaxAge),
            "a duration from 1s to 24h",
            "How recently the sandbox must have been verified for a production step to start."
        ),
    ];

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
