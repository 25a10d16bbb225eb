using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks;

/// <summary>
/// A command that a user enters manually. It is planned, evaluated and recorded like a single-step runbook. It cannot declare credentials,
/// network destinations or a confidence value; those require a runbook that an admin has reviewed.
/// </summary>
/// <param name="Text">The command, as typed in a shell.</param>
[GenerateSerializer, Alias("cavra.ad-hoc-command"), Immutable]
public sealed record AdHocCommand(string Text)
{
    /// <summary>The runbook ID reserved for sessions that run ad hoc commands. No stored runbook can use it.</summary>
    public const string RunbookId = "command";

    /// <summary>Ends a read that a client makes for its own use, which timelines and drafts leave out.</summary>
    public const string HelperComment = " # asked by cavra";

    /// <summary>Replaces the title and the step names of a private request, which undos, locks and notifications quote.</summary>
    public const string PrivateTitle = "A private script";

    /// <summary>The rollback that restores what the command changed.</summary>
    public const string AutoRollback = "auto";

    public const int MaxCommandsPerSession = 20;

    public const int MaxTextLength = 32 * 1024;

    public const int MaxSqlLength = 1024 * 1024;

    /// <summary>Inventory host names or selectors; empty to run in a private sandbox on a worker.</summary>
    [Id(1)] public ImmutableArray<string> Hosts { get; init; } = [];

    /// <summary>The user to run the command as on the hosts.</summary>
    [Id(2)] public string? Become { get; init; }

    /// <summary>The directory on the hosts in which the command and its rollback start. Null means the login directory.</summary>
    [Id(200)] public string? Cwd { get; init; }

    /// <summary>The command's timeout, such as <c>5m</c>.</summary>
    [Id(3)] public string? Timeout { get; init; }

    /// <summary>Whether a person watches this command and its follow-ups, and can stop them.</summary>
    [Id(520)] public bool IsAttended { get; init; }

    /// <summary>Whether a failed health check pauses the run, because the client asks its user what to do.</summary>
    [Id(640)] public bool AsksWhenUnhealthy { get; init; }

    /// <summary>The rollback command, as typed in a shell.</summary>
    [Id(4)] public string? Rollback { get; init; }

    /// <summary>Whether the rollback is Cavra's choice. Without <see cref="Rollback"/>, one is inferred in every environment.</summary>
    [Id(500)] public bool IsRollbackDefault { get; init; }

    /// <summary>Whether each host runs the rollback by itself, unless a new login confirms the change.</summary>
    [Id(320)] public bool IsGuarded { get; init; }

    /// <summary>The reason the command has no rollback.</summary>
    [Id(5)] public string? NoRollback { get; init; }

    /// <summary>
    /// Commands that run next in the same run wherever this command succeeded. They cannot have follow-up commands of their own.
    /// </summary>
    [Id(6)] public ImmutableArray<AdHocCommand> Then { get; init; } = [];

    /// <summary>Whether to refuse the run unless this command and its follow-ups are proven to only read.</summary>
    [Id(250)] public bool RequiresProvenRead { get; init; }

    /// <summary>The notebook block that the command runs for, if any.</summary>
    [Id(115)] public NotebookBlockRef? Block { get; init; }

    /// <summary>The file to transfer. The text is then the equivalent command.</summary>
    [Id(220)] public FileCopy? Copy { get; init; }

    /// <summary>The command's standard input. The text then has the redirection that supplies it.</summary>
    [Id(1100)] public PipedInput? Input { get; init; }

    /// <summary>The Kubernetes cluster that the command uses.</summary>
    [Id(100)] public string? Cluster { get; init; }

    /// <summary>The command's namespace in its Kubernetes cluster.</summary>
    [Id(101)] public string? Namespace { get; init; }

    /// <summary>The namespace for calls that name none. Unlike <see cref="Namespace"/>, it limits nothing.</summary>
    [Id(780)] public string? DefaultNamespace { get; init; }

    /// <summary>The requester's files that the command reads in its cluster.</summary>
    [Id(781)] public Kubernetes.LocalFiles? Files { get; init; }

    /// <summary>The database that receives the command and its rollback, which are then SQL.</summary>
    [Id(130)]
    public string? Database { get; init; }

    /// <summary>The command's target as <c>KIND/NAME</c>, if its kind has no field of its own.</summary>
    [Id(900)] public string? Target { get; init; }

    /// <inheritdoc cref="PlannedStep.Login"/>
    [Id(940)] public string? Login { get; init; }

    /// <summary>The requester's directory that the command runs in, or null.</summary>
    [Id(941)] public CommandFolder? Folder { get; init; }

    /// <summary>The number of rows that the SQL can change at most.</summary>
    [Id(131)]
    public int? MaxRows { get; init; }

    /// <summary>The secret values that the SQL refers to as <c>:'name'</c>.</summary>
    [Id(860)] public Databases.SqlSecrets? Secrets { get; init; }

    /// <summary>Whether the diffs of this command and its follow-ups get steps of their own, which come first.</summary>
    [Id(140)]
    public bool ShouldShowDiff { get; init; }

    /// <summary>Whether the requester wants neither a diff nor a list of matches, so that the commands run as typed.</summary>
    [Id(540)] public bool DeclinesDiff { get; init; }

    /// <summary>Whether diffs on hosts get no steps despite <see cref="ShouldShowDiff"/>, because no program reads the numbers.</summary>
    [Id(542)] public bool InlinesPreviews { get; init; }

    /// <summary>Whether the command is the connection test, which also reports what will work on the host.</summary>
    [Id(541)] public bool TestsHost { get; init; }

    /// <summary>Whether each host finishes all commands before the next host starts.</summary>
    [Id(600)] public bool IsHostByHost { get; init; }

    /// <summary>The shell that the command is a line of, or null.</summary>
    [Id(550)] public ShellLineRef? Shell { get; init; }

    /// <summary>Whether the requester decides what happens after one of the commands has failed.</summary>
    [Id(551)] public bool PausesOnFailure { get; init; }

    /// <summary>Whether the command runs as its own tool would run it: without <c>set -eu</c>, and without a rollback after a failure.</summary>
    [Id(980)] public bool IsWrapped { get; init; }

    /// <summary>Whether the text comes from a file or from standard input, so that only the requester, approvers and auditors see the run.</summary>
    [Id(1500)] public bool IsPrivate { get; init; }

    /// <summary>Whether the command names hosts or any other target.</summary>
    [JsonIgnore] public bool HasTargets => !Hosts.IsDefaultOrEmpty || (Cluster ?? Database ?? Target) is not null;

    /// <summary>Lists the targets that the command names, apart from its hosts.</summary>
    public IEnumerable<TargetReference> ListNamedTargets() => TargetReference.FromFields(Cluster, Database, Target);

    /// <summary>Returns this command with a cluster for itself and each follow-up command that names no target.</summary>
    public AdHocCommand WithDefaultCluster(string? cluster) => this with
    {
        Cluster = HasTargets ? Cluster : cluster,
        Then = Then.IsDefaultOrEmpty ? Then : [.. Then.Select(command => command.WithDefaultCluster(cluster))],
    };

    /// <summary>Returns this command followed by its follow-up commands.</summary>
    public IEnumerable<AdHocCommand> GetAllCommands() => Then.IsDefaultOrEmpty ? [this] : [this, .. Then];

    /// <summary>Converts the request to the inputs that the session stores alongside the generated steps.</summary>
    public ImmutableSortedDictionary<string, string> ToInputs()
    {
        var inputs = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in new[]
            { ("command", Text), ("become", Become), ("timeout", Timeout), ("rollback", Rollback), ("no_rollback", NoRollback) })
        {
            if (value is not null) inputs[name] = ToJsonString(value);
        }

        if (IsGuarded) inputs["guard"] = "true";
        if (IsHostByHost) inputs["host_by_host"] = "true";
        if (Cwd is not null) inputs["cwd"] = ToJsonString(Cwd);
        if (Cluster is not null) inputs["cluster"] = ToJsonString(Cluster);
        if (Namespace is not null) inputs["namespace"] = ToJsonString(Namespace);
        if (DefaultNamespace is not null) inputs["default_namespace"] = ToJsonString(DefaultNamespace);
        if (Database is not null) inputs["database"] = ToJsonString(Database);
        if (Target is not null) inputs[TargetReference.Field] = ToJsonString(Target);
        if (Folder is not null) inputs["folder"] = ToJsonString(Folder.Name);
        if (MaxRows is { } maxRows) inputs["max_rows"] = maxRows.ToString(CultureInfo.InvariantCulture);
        if (!Hosts.IsDefaultOrEmpty) inputs["hosts"] = $"[{string.Join(',', Hosts.Select(ToJsonString))}]";
        if (Block is not null) (inputs[NotebookBlockRef.IdInput], inputs["shell"]) = (ToJsonString(Block.Id), ToJsonString(Block.Shell));
        if (Block?.Template is { } template) inputs["template"] = ToJsonString(template);
        if (!Then.IsDefaultOrEmpty) inputs["then"] = $"[{string.Join(',', Then.Select(t => t.ToJson()))}]";
        return inputs.ToImmutable();
    }

    private string ToJson() => $"{{{string.Join(',', ToInputs().Select(i => $"{ToJsonString(i.Key)}:{i.Value}"))}}}";

    private static string ToJsonString(string text) => $"\"{JsonEncodedText.Encode(text)}\"";
}
