using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// Documents one worker-only option for the options reference page. Options shared with the server are listed with the server's.
/// </summary>
/// <param name="Variable">The environment variable.</param>
/// <param name="Argument">The command-line argument, or empty if there is none.</param>
/// <param name="Default">The default value, or empty if there is none.</param>
/// <param name="AllowedValues">A description of the allowed values.</param>
/// <param name="Description">A description of what the option does.</param>
public sealed record WorkerOptionDescriptor(string Variable, string Argument, string Default, string AllowedValues, string Description);

/// <summary>Lists every worker-only option for the documentation and the usage text.</summary>
public static class WorkerOptionCatalog
{
    private static readonly WorkerAgentOptions Defaults = WorkerAgentOptions.Default;

    /// <summary>All worker-only options, in documentation order.</summary>
    public static IReadOnlyList<WorkerOptionDescriptor> All { get; } =
    [
        new("CAVRA_WORKER__NAME", "--name", "", "the common name (CN) of the worker's certificate", "The worker's ID."),
        new("CAVRA_WORKER__API", "--api", "", "an https URL", "The URL of the server's worker port. Separate multiple servers with commas."),
        new("CAVRA_WORKER__PROXY", "", "", "http://[USER:PASSWORD@]HOST:PORT", "The proxy through which the worker reaches that port."),
        new("CAVRA_WORKER__TRANSPORT", "--transport", TransportSettingsReader.WebSocket, "websocket or orleans",
            "How the worker connects. With orleans, it connects directly to the silos; use this on trusted machines only (docs/guides/workers.md)."),
        new("CAVRA_WORKER__GATEWAY", "--gateway", "", "HOST:PORT, separated by commas", "The silos' gateway addresses, for the orleans transport."),
        new("CAVRA_WORKER__CERT", "--cert", "workers/NAME/worker.crt", "a path", "The worker's certificate (PEM file)."),
        new("CAVRA_WORKER__KEY", "--key", "workers/NAME/worker.key", "a path", "The worker's private key (PEM file)."),
        new("CAVRA_WORKER__CA", "--ca", "workers/NAME/ca.crt", "a path",
            "The CA certificate of the server's worker port (PEM file). No other CA is trusted."),
        new("CAVRA_WORKER__DATA", "--data", "workers/NAME/data", "a path",
            "The directory where the worker stores its journal and each run's working files. It must persist across restarts."),
        new("CAVRA_WORKER__IDENTITY", "", "certificate", "certificate or data",
            "The key that the worker's name is bound to: the certificate's, or one in the data directory. Use `data` if each pod gets a new key."),
        new("CAVRA_WORKER__CAPABILITIES", "--capabilities", "", "names, separated by commas",
            "The capabilities that this worker offers to runbooks."),
        new(
            "CAVRA_WORKER__ENVIRONMENTS",
            "--environments",
            string.Join(',', Defaults.Environments.Select(e => e.ToWireName())),
            "dev, staging, prod, separated by commas",
            "The environments that this worker accepts runs for."
        ),
        new("CAVRA_WORKER__SEGMENT", "--segment", Defaults.Segment, "text", "The worker's network segment."),
        new("CAVRA_WORKER__MAX_CONCURRENCY", "--max-concurrency", FormatNumber(Defaults.MaxConcurrency), "a number from 1 to 256",
            "The maximum number of concurrent runs and steps."),
        new(
            "CAVRA_WORKER__MAX_WAITING",
            "--max-waiting",
            FormatNumber(Defaults.MaxWaiting),
            "a number from 0 to 256",
            "The maximum number of waiting or paused runs that can stay assigned to this worker when other runs need its capacity."
        ),
        new(
            "CAVRA_WORKER__HOST_ACCESS",
            "--host-access",
            Defaults.HostAccess.ToWireName(),
            "none, read or services",
            "The level of access to the worker's machine for steps that use `connector: host`."
        ),
        new("CAVRA_WORKER__POLICY", "--policy", "local", "local, team or accepted",
            "The policy that the worker enforces: its own (`local`), also the `team` preset (`team`), or the server's active policy (`accepted`). A `CAVRA_POLICY__DATA` file takes precedence."),
        new("CAVRA_WORKER__FOLDER_CACHE", "", FormatNumber(Defaults.FolderCacheBytes), "bytes",
            "The disk space that the worker uses to cache the folders of steps. With 0, each step downloads its folder again."),
        new("CAVRA_WORKER__LOG", "--log", "", "a path", "The log file. Default: standard output."),
        new(
            "CAVRA_OUTPUT__LIMIT",
            "",
            FormatNumber(Defaults.OutputLimitBytes),
            "bytes",
            "The maximum output stored per step. Longer output is truncated in the middle, and a marker shows where."
        ),
        new("CAVRA_SANDBOX__LIMITS", "", "step", "step or container",
            "With `container`, a worker that cannot create control groups runs `prod-standard` steps under its container's memory limit."),
        new(
            "CAVRA_SANDBOX__PROOF_MAX_AGE",
            "",
            DurationFormat.Format(Defaults.ProofMaxAge),
            "a duration from 1s to 24h",
            "How long a sandbox verification stays valid. Production steps cannot start if the last verification is older than this."
        ),
    ];

    private static string FormatNumber(long number) => number.ToString(CultureInfo.InvariantCulture);
}
