using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// The base class for the ways that a step can run, such as SSH, SQL or HTTP. A connector defines the allowed runbook fields, the required
/// worker capabilities, the process to start and how to interpret its exit. Plans, gates, digests, locks, redaction, events and rollback
/// are independent of the connector. Connectors have no side effects: the worker starts the process that <see cref="CreateLaunch"/> describes.
/// </summary>
/// <remarks>Other code asks the connector instead of comparing its name or type, which <c>ConnectorBoundaryTests</c> checks.</remarks>
public abstract class StepConnector
{
    /// <summary>The value that selects this connector in a step's <c>connector</c> field.</summary>
    public abstract string Name { get; }

    /// <summary>Whether the connector runs on inventory hosts.</summary>
    public virtual bool RequiresHosts => false;

    /// <summary>
    /// Whether one process handles a whole batch of hosts and reports the status of each. Otherwise each host has its own process.
    /// </summary>
    public virtual bool HandlesMultipleHosts => false;

    /// <summary>Whether the command can be a shell script, and can therefore share shell variables with other steps.</summary>
    internal bool SupportsScripts => ShellConnectors.Contains(Name);

    /// <summary>Whether the command does its work in processes on the worker, and not on a host or a remote service.</summary>
    internal virtual bool RunsOnWorker => false;

    /// <summary>Whether the command can access the worker's real machine and its services, which outlive the sandbox.</summary>
    internal virtual bool HasMachineAccess => false;

    /// <summary>Whether the command can read or write any files.</summary>
    internal virtual bool HasFileAccess => true;

    /// <summary>Whether a step with hosts can also access the run's work folder on the worker.</summary>
    internal virtual bool UsesWorkFolderWithHosts => false;

    /// <summary>Whether the step can have a Kubernetes cluster.</summary>
    internal virtual bool SupportsCluster => false;

    /// <summary>Whether the command runs a Terraform module on a cloud. A module is its author's code, and its plans are private.</summary>
    public virtual bool RunsModule => false;

    /// <summary>The timeout of a step that sets none, or null for the general default.</summary>
    internal virtual TimeSpan? DefaultTimeout => null;

    /// <summary>Whether the command is SQL for a database in the inventory.</summary>
    internal virtual bool RequiresDatabase => false;

    /// <summary>Whether the command can save artifacts that the step does not list under <c>keep</c>.</summary>
    public virtual bool SavesUndeclaredArtifacts => false;

    /// <summary>The maximum timeout of a step that logs in with SSH certificates, or null if there is no special limit.</summary>
    internal virtual TimeSpan? MaxCertificateStepTimeout => null;

    /// <summary>Whether the step requires a folder that is stored with its runbook.</summary>
    public virtual bool RequiresFolder => false;

    /// <summary>Whether the step can have a folder that is stored with its runbook.</summary>
    internal virtual bool SupportsFolder => RequiresFolder;

    /// <summary>Whether the connector's commands can produce files to save as artifacts.</summary>
    internal virtual bool SupportsArtifacts => true;

    /// <summary>
    /// Returns the arguments that one process shares across all of its hosts, which therefore cannot contain per-host values.
    /// </summary>
    internal virtual IEnumerable<string> GetHostIndependentArguments(StepCommand command) => [];

    /// <summary>Whether the connector's commands can contain inputs of type <c>list</c>.</summary>
    internal virtual bool SupportsListInputs => true;

    /// <summary>
    /// Returns whether list inputs are allowed inside this argument, because the connector's own syntax supports lists there.
    /// </summary>
    /// <param name="argument">The argument, with templates unexpanded.</param>
    /// <param name="isList">Returns whether the named input is a list.</param>
    internal virtual bool AllowsListsInArgument(string argument, Func<string, bool> isList) => false;

    /// <summary>The capabilities that workers advertise automatically for this connector.</summary>
    public virtual ImmutableArray<BuiltInCapability> BuiltInCapabilities => [];

    /// <summary>Returns the capabilities that a worker needs to run the step.</summary>
    public virtual ImmutableArray<string> GetRequiredCapabilities(PlannedStep step) => [];

    /// <summary>Returns the directories within the step's folder that contain the command's playbooks. The folder itself is empty.</summary>
    internal virtual IEnumerable<string> FindPlaybookDirectories(StepCommand command) => [];

    /// <summary>Validates a step as written in the runbook and returns the field and message of each error.</summary>
    internal virtual IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step) => [];

    /// <summary>
    /// Substitutes input values into the command. A connector with its own command syntax overrides this to escape the values.
    /// </summary>
    public virtual StepCommand SubstituteInputs(StepCommand command, IReadOnlyDictionary<string, string> inputs) =>
        InputSubstitution.SubstituteInputs(command, inputs);

    /// <summary>Whether the command is a database URL, followed by statements and their values.</summary>
    internal virtual bool HasSqlArguments => false;

    /// <summary>Separates what the connector's client reports about its changes from the exit code that the step shows.</summary>
    public virtual (int? ExitCode, RemainingChanges Changes) DecodeExitCode(int? exitCode) => (exitCode, RemainingChanges.NotReported);

    /// <summary>Rewrites the step's commands to pass inputs with their declared types, if the connector's program has types.</summary>
    internal virtual RunbookStep AddInputTypes(RunbookStep step, Runbook runbook) => step;

    /// <summary>Returns the equivalent command line for policy evaluation, such as a <c>curl</c> call for an HTTP step.</summary>
    public virtual StepCommand ToPolicyCommand(StepCommand command) => command;

    /// <summary>Does the same for a planned step, whose target can determine the program.</summary>
    public virtual StepCommand ToPolicyCommand(PlannedStep step, StepCommand command) => ToPolicyCommand(command);

    /// <summary>Returns the command as users see it.</summary>
    internal virtual StepCommand ToDisplayCommand(StepCommand command) => command;

    /// <summary>Returns the command of a read-only step, rewritten so that it cannot write to a database.</summary>
    internal virtual StepCommand RestrictToReadOnly(StepCommand command) => ReadOnlySqlClientRewriter.RestrictToReadOnly(command);

    /// <summary>Describes the end of the remote work that an interrupted step may have started. Returns null if there is no such work.</summary>
    /// <param name="location">The step's network destinations as <c> at HOST:PORT</c>, or an empty string.</param>
    internal virtual string? DescribeFinishedWork(string location) => null;

    /// <summary>
    /// Returns the <c>host:port</c> destinations that the command connects to. They are displayed and approved with the step.
    /// </summary>
    public virtual ImmutableArray<string> GetNetworkDestinations(StepCommand command) => [];

    /// <summary>
    /// Returns the <c>host:port</c> destinations needed to reach these hosts, for connectors that run the step author's own program to
    /// connect.
    /// </summary>
    public virtual ImmutableArray<string> GetHostEndpoints(ImmutableArray<PlannedHost> hosts) => [];

    /// <summary>Returns the user that policy assumes the step runs as on its hosts.</summary>
    /// <param name="become">The user that the step specifies, if any.</param>
    public virtual string? GetEffectiveUser(string? become) => become;

    /// <summary>Returns an additional notice to display with a planned step, or null.</summary>
    public virtual NamedValue? GetDisplayNotice(PlannedStep step) => null;

    /// <summary>Returns an error message if the command is invalid after input substitution, or null.</summary>
    public virtual string? ValidateCommand(StepCommand command) => null;

    /// <summary>
    /// Returns an error message if an input value would make the command act on something other than what the author wrote, or null.
    /// </summary>
    /// <param name="template">The command, with templates unexpanded.</param>
    /// <param name="inputs">The value of each template.</param>
    public virtual string? ValidateInputValues(StepCommand template, IReadOnlyDictionary<string, string> inputs) =>
        ArgumentInjectionValidator.ValidateValues(template, inputs);

    /// <summary>Describes the process that the worker must start to run one command of the step.</summary>
    public abstract ConnectorLaunch CreateLaunch(ConnectorCall call);

    /// <summary>
    /// Interprets how the process ended when its exit code alone is not enough. Returns null if the exit code determines the outcome. Also
    /// called when the worker stopped the step (<see cref="ConnectorExitResult.StopCause"/>), because remote work can continue after the local
    /// process exits.
    /// </summary>
    public virtual ConnectorFailure? ClassifyFailure(ConnectorCall call, ConnectorExitResult exit) => null;
}
