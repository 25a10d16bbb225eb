using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// One way in which a step acts. Everything that knows how it works stands in its own folder: what a runbook may write, what a worker must offer,
/// which process carries the step out, and what the end of that process means. Plans, gates, digests, locks, redaction, events and rollback do not
/// know which one it is. A connector is pure: the worker starts what <see cref="Launch"/> describes.
/// </summary>
public abstract class StepConnector
{
    /// <summary>The word in a runbook's <c>connector</c>.</summary>
    public abstract string Name { get; }

    /// <summary>Whether it acts on hosts of the inventory, one process each.</summary>
    public virtual bool NeedsHosts => false;

    /// <summary>Whether one process acts on all hosts that may have their turn at once, and tells of each; else each host has its own.</summary>
    public virtual bool TakesAllHosts => false;

    /// <summary>Whether the step needs a folder that lies beside its runbook.</summary>
    public virtual bool NeedsFolder => false;

    /// <summary>Whether its commands can leave files that a step keeps.</summary>
    internal virtual bool LeavesFiles => true;

    /// <summary>Words of a command that one process has for all of its hosts, so that nothing in them can differ between these.</summary>
    internal virtual IEnumerable<string> SharedWords(StepCommand command) => [];

    /// <summary>Whether an input of type list may stand in its command.</summary>
    internal virtual bool TakesLists => true;

    /// <summary>Whether lists may stand inside a word of its command, where its own syntax has them.</summary>
    /// <param name="word">The word, templates in place.</param>
    /// <param name="isList">Which inputs are lists.</param>
    internal virtual bool HoldsLists(string word, Func<string, bool> isList) => false;

    /// <summary>What workers offer by themselves so that such steps can run on them.</summary>
    public virtual ImmutableArray<OwnCapability> Offers => [];

    /// <summary>Capabilities that a worker must offer for the step.</summary>
    public virtual ImmutableArray<string> Capabilities(PlannedStep step) => [];

    /// <summary>What is wrong with a step as written: the field, and a sentence.</summary>
    internal virtual IEnumerable<(string Field, string Message)> Problems(RunbookStep step) => [];

    /// <summary>
    /// The command with its inputs in place. A connector whose command has a syntax of its own keeps values from being read as part of it.
    /// </summary>
    public virtual StepCommand Fill(StepCommand command, IReadOnlyDictionary<string, string> inputs) => InputSubstitution.Fill(command, inputs);

    /// <summary>The command as policy judges it: what it would be if it were typed on the worker.</summary>
    public virtual StepCommand Judged(StepCommand command) => command;

    /// <summary>What a command reaches of the network by itself, <c>host:port</c>; shown and approved with the step.</summary>
    public virtual ImmutableArray<string> Reaches(StepCommand command) => [];

    /// <summary>What it must reach to get to these hosts, <c>host:port</c>, where a program of the step's author does that.</summary>
    public virtual ImmutableArray<string> NetworkOf(ImmutableArray<PlannedHost> hosts) => [];

    /// <summary>The account on the hosts as which policy judges the step.</summary>
    /// <param name="become">The one that the step names.</param>
    public virtual string? AccountOf(string? become) => become;

    /// <summary>What people must know of a planned step beside its fields; null when there is nothing.</summary>
    public virtual NamedValue? Note(PlannedStep step) => null;

    /// <summary>What is wrong with a command once its inputs are in place; null when it is good.</summary>
    public virtual string? CommandProblem(StepCommand command) => null;

    /// <summary>
    /// What is wrong with values in their places, where a command with them would act on something else than was written; null when nothing is.
    /// </summary>
    /// <param name="written">The command, templates in place.</param>
    /// <param name="inputs">The value of each template.</param>
    public virtual string? ValueProblem(StepCommand written, IReadOnlyDictionary<string, string> inputs) => ValueEffects.Problem(written, inputs);

    /// <summary>The process that carries out one command of the step.</summary>
    public abstract ConnectorLaunch Launch(ConnectorCall call);

    /// <summary>
    /// What the end of the process means when its exit code does not tell; null when it does. It is asked too when the worker ended the step
    /// (<see cref="ConnectorEnd.EndedBy"/>): a process that is gone says nothing of work that goes on elsewhere.
    /// </summary>
    /// <param name="call">The call that was launched.</param>
    /// <param name="end">How the process ended.</param>
    public virtual ConnectorFailure? Failure(ConnectorCall call, ConnectorEnd end) => null;
}

/// <summary>One command to carry out.</summary>
/// <param name="Step">The planned step.</param>
/// <param name="Command">Its command, or that of its rollback.</param>
/// <param name="Host">The host, for a connector that needs one.</param>
/// <param name="Nonce">Unguessable text for this call, by which the connector's own words are told from the command's output.</param>
public sealed record ConnectorCall(PlannedStep Step, StepCommand Command, PlannedHost? Host, string Nonce)
{
    /// <summary>The account that the command gets on the host; null for the one that logs in.</summary>
    public string? Become { get; init; }

    /// <summary>The hosts of one process, for a connector that takes several.</summary>
    public ImmutableArray<PlannedHost> Hosts { get; init; } = [];

    /// <summary>The command of each of <see cref="Hosts"/>, where earlier steps found something for each. Default: all have the same.</summary>
    public ImmutableArray<StepCommand> OfHosts { get; init; }
}

/// <summary>What a sandbox shows of the worker's machine.</summary>
public enum MachineView
{
    /// <summary>System programs and a copy of public configuration; everything else is private to the step.</summary>
    Private,

    /// <summary>The real root, read-only, with its processes, disks and logs.</summary>
    Host,
}

/// <summary>A text file shown read-only to the process; never a secret.</summary>
/// <param name="Name">File name below <see cref="ConnectorLaunch.Folder"/>.</param>
/// <param name="Text">Its content.</param>
public sealed record ConnectorFile(string Name, string Text);

/// <summary>The process that a connector needs, in the sandbox of the step's profile.</summary>
public sealed record ConnectorLaunch
{
    /// <summary>Where the sandbox shows <see cref="Files"/>.</summary>
    public const string Folder = "/run/cavra/connector";

    /// <summary>Where the sandbox shows the step's credentials, each as a file.</summary>
    public const string Credentials = DeclaredCredentials.SandboxFolder;

    /// <summary>Program and arguments; never a secret.</summary>
    public required ImmutableArray<string> Argv { get; init; }

    /// <summary>
    /// Whether the process is the worker's own program, which has a part for this connector; <see cref="Argv"/> are its arguments then. It is the
    /// client of another machine and keeps to the contract of <see cref="ClientConnector"/>.
    /// </summary>
    public bool IsWorkersOwn { get; init; }

    /// <summary>What the sandbox shows of the machine.</summary>
    public MachineView View { get; init; }

    /// <summary>
    /// A script for standard input, which then stays open until the process has ended or is stopped. Null: standard input is empty. Variables with
    /// secret values are set by lines that the worker puts where <see cref="SecretsMark"/> stands.
    /// </summary>
    public string? Input { get; init; }

    /// <summary>The script to send instead of <see cref="Input"/> if an older API host signed the certificate; null if it is the same.</summary>
    public string? EarlierInput { get; init; }

    /// <summary>Credential whose content is the first line of standard input, in front of <see cref="Input"/>; null for none.</summary>
    public string? Password { get; init; }

    /// <summary>The line of <see cref="Input"/> that stands for the assignments of secret variables.</summary>
    public const string SecretsMark = "#cavra-secrets\n";

    /// <summary>
    /// The line of <see cref="Input"/> that stands for those that make the step's files, below the folder that <c>$cavra_files</c> names.
    /// </summary>
    public const string FilesMark = "#cavra-files\n";

    /// <summary>
    /// Whether a launcher on the other side reads <see cref="Input"/>: it gets the length first, and password, files and secrets behind it as data.
    /// </summary>
    public bool SendsData { get; init; }

    /// <summary>What the process must reach, <c>host:port</c>, beside what the step lists.</summary>
    public ImmutableArray<string> Network { get; init; } = [];

    /// <summary>Hosts that the process reaches through jump hosts.</summary>
    public ImmutableArray<ConnectorRoute> Routes { get; init; } = [];

    /// <summary>Credentials of the step that only the logins of <see cref="Routes"/> get.</summary>
    public ImmutableArray<string> WithheldCredentials { get; init; } = [];

    /// <summary>
    /// Units of the machine's service manager that it may change, beside reading the state of all. Default: it has no service manager.
    /// </summary>
    public ImmutableArray<string> Services { get; init; }

    /// <summary>Files that it reads.</summary>
    public ImmutableArray<ConnectorFile> Files { get; init; } = [];

    /// <summary>Set when the process only holds a connection, over which the command is started; null when the process is the command.</summary>
    public ConnectorConnection? Connection { get; init; }

    /// <summary>
    /// Whether the process tells of the hosts on which it acts. Lines of standard output that begin with <see cref="ConnectorCall.Nonce"/> and a space
    /// are objects of JSON then: <c>host</c>, and <c>text</c> for people, <c>busy</c> while something runs there, <c>ran</c> when
    /// something did, or <c>end</c> (<c>ok</c>, <c>failed</c>, <c>unreachable</c>, <c>stopped</c>, <c>waiting</c>) with <c>detail</c>. Its input is a
    /// pipe, whose end asks it to stop soon. The rest of a long text arrives as <c>omitted</c>, followed by <c>truncated</c>.
    /// </summary>
    public bool TellsOfHosts { get; init; }

    /// <summary>Whether the output stands between the connector's own marks (<see cref="OutputMarks"/>).</summary>
    public OutputMarks? Marks { get; init; }
}

/// <summary>
/// A connection that commands of one session use one after the other. Its process prints something once it is connected, and then takes commands at
/// its control socket, as the OpenSSH client does.
/// </summary>
/// <param name="Command">What is started on the other side; it reads <see cref="ConnectorLaunch.Input"/>.</param>
/// <param name="Way">The logins that lead there, one behind the other; the last one is at the host itself.</param>
public sealed record ConnectorConnection(string Command, ImmutableArray<ConnectorLogin> Way)
{
    /// <summary>Whether the last login serves this one command only.</summary>
    public bool IsForOne => Way[^1].NeedsCertificate;

    /// <summary>Credentials that the logins need.</summary>
    public ImmutableArray<string> Keys => [.. Way.Select(login => login.Key).Distinct(StringComparer.Ordinal)];

    /// <summary>A folder that only the process has.</summary>
    public const string Folder = "/run/cavra/connection";

    /// <summary>Name of the control socket in it.</summary>
    public const string Socket = "control";
}

/// <summary>A login at one host, held by a process of its own. All connections that lead through the host share it.</summary>
/// <param name="Host">The host's name in the inventory.</param>
/// <param name="Address">Its address, as the host before it sees it; as the worker does for the first.</param>
/// <param name="Port">The port of its server.</param>
/// <param name="Key">Credential that the process has as a file until it is connected, and no other.</param>
public sealed record ConnectorLogin(string Host, string Address, int Port, string Key)
{
    /// <summary>Program and arguments; never a secret.</summary>
    public required ImmutableArray<string> Argv { get; init; }

    /// <summary>Files that it reads.</summary>
    public required ImmutableArray<ConnectorFile> Files { get; init; }

    /// <summary>Whether it needs a certificate for <see cref="Key"/>, which the worker makes itself then.</summary>
    public bool NeedsCertificate { get; init; }

    /// <summary>How often to try at most, by what was said of a login that failed: once where another try cannot help.</summary>
    public required Func<string, int> MostTries { get; init; }

    /// <summary>How the server begins to speak. A server that begins otherwise and hangs up has said why.</summary>
    public required string Greeting { get; init; }
}

/// <summary>
/// Lines by which a connector finds the command's own output and exit code in the streams of its process. What stands before <paramref name="Begin"/>
/// is the connector's, not the command's; behind <paramref name="End"/> on standard error follow the exit code and a line feed.
/// </summary>
public sealed record OutputMarks(string Begin, string End);

/// <summary>How the process of a connector ended.</summary>
/// <param name="ExitCode">The process's exit code; null when it was killed.</param>
/// <param name="Began">Whether the command's begin was seen; true without marks.</param>
/// <param name="Ended">The command's exit code behind the end mark; null when none was seen.</param>
/// <param name="Said">What the connector's process said on standard error outside the marks, at most 8 KiB.</param>
public sealed record ConnectorEnd(int? ExitCode, bool Began, int? Ended, string Said)
{
    /// <summary>
    /// A number above 255 behind the end mark, by which the connector's own script says what an exit code cannot; null when none was seen.
    /// </summary>
    public int? Note { get; init; }

    /// <summary>The end of the command's own error output; empty without marks.</summary>
    public string Printed { get; init; } = "";

    /// <summary>What the connector's own script printed after the exit code.</summary>
    public string Report { get; init; } = "";

    /// <summary>Whether the other side was given the command. It may have run then, even if nothing was heard of it.</summary>
    public bool WasSent { get; init; }

    /// <summary>The host on the way at which it ended; null when that is not known, or it was the host itself.</summary>
    public string? At { get; init; }

    /// <summary>The last line of <see cref="Said"/>; null when it said nothing.</summary>
    public string? LastWords =>
        Said.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault();

    /// <summary>Whether the process told of the host, or of any when several are meant.</summary>
    public bool Told { get; init; } = true;

    /// <summary>Why the worker ended the step before it had ended by itself.</summary>
    public StepStop EndedBy { get; init; }

    /// <summary>The reason of a step whose outcome this end leaves unknown.</summary>
    public StepReason ReasonWhenUnknown => EndedBy switch
    {
        StepStop.TimeLimit => StepReason.Timeout,
        StepStop.Request => StepReason.Cancelled,
        _ => StepReason.ConnectionLost,
    };

    /// <summary>Whether the process, asked to end, did so by itself in time; otherwise it was killed.</summary>
    public bool WasPolite { get; init; }

    /// <summary>Why the process' last connection to a target did not come about, though it seemed so to the process; null when it did.</summary>
    public string? Unreached { get; init; }

    /// <summary>What the worker began for the step outside its sandbox and cannot end, in words; null when there is nothing.</summary>
    public string? GoesOn { get; init; }
}

/// <summary>Why a worker ends a step.</summary>
public enum StepStop
{
    /// <summary>It does not: the step ended by itself.</summary>
    None,

    /// <summary>Its time is over.</summary>
    TimeLimit,

    /// <summary>Somebody stopped it.</summary>
    Request,
}

/// <summary>Why the command did not end by itself.</summary>
/// <param name="Outcome">What is known of its effect.</param>
/// <param name="Reason">The stable code.</param>
/// <param name="Detail">Plain words, never a secret.</param>
public sealed record ConnectorFailure(StepOutcome Outcome, StepReason Reason, string Detail);
