using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Copying;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations.Requests;

/// <summary>The fields of one command, which a request and each of its follow-up commands have.</summary>
internal abstract record CommandFields : IApiRequest
{
    public const int MaxHosts = 100;
    public const int MaxNameLength = 256;
    public const int MaxPathLength = 1024;

    [MaxLength(AdHocCommand.MaxSqlLength), Description("The shell command to run (at most 32,768 characters), or the SQL if 'database' is set")]
    public string Command { get; init; } = "";

    [NameList(MaxHosts, MaxNameLength)]
    [Description("Host names or selectors to run the command on. By default, the command runs in a private sandbox on a worker")]
    public ImmutableArray<string> Hosts { get; init; } = [];

    [Name(MaxNameLength), Description("The Kubernetes cluster that kubectl, oc and helm use (default: the cluster of the investigation or run)")]
    public string? Cluster { get; init; }

    [Name(MaxNameLength), Description("The default Kubernetes namespace. The command cannot change anything outside this namespace")]
    public string? Namespace { get; init; }

    [Name(MaxNameLength), Description("The database that receives the command and its rollback as SQL, or that pg_dump or mysqldump reads")]
    public string? Database { get; init; }

    [Name(TargetReference.MaxLength), Description("The cloud that the command uses, as cloud/NAME")]
    public string? Target { get; init; }

    [Range(0, int.MaxValue), Description("The number of rows that the SQL can change. If it changes more, nothing is committed")]
    public int? MaxRows { get; init; }

    [MaxLength(MaxPathLength), Description("The absolute path of the directory on the hosts in which the command starts")]
    public string? Cwd { get; init; }

    [Name(MaxNameLength), Description("The user to run the command as")]
    public string? Become { get; init; }

    [Name(MaxNameLength), Description("The command timeout (default: 5m, or 30s for SQL; 1h for a change with the header 'Prefer: attended')")]
    public string? Timeout { get; init; }

    [MaxLength(AdHocCommand.MaxSqlLength)]
    [Description("The shell command that rolls back the change, or 'auto' to restore the changed files, services, Kubernetes objects or rows")]
    public string? Rollback { get; init; }

    [Description("Roll back automatically on each host, unless a new login confirms the change within a minute")]
    public bool Guard { get; init; }

    [Masked(SessionOrigin.MaxReasonLength), Description("The reason why the change cannot be rolled back")]
    public string? NoRollback { get; init; }

    [Description("Runs the command as a line of a shell on its hosts: without 'set -e', and in the state that earlier lines have left")]
    public ShellFields? Shell { get; init; }

    [Description("Without 'rollback', roll back a failed change on hosts in every environment, and not only in prod. Default: true with 'shell'")]
    public bool? InferRollback { get; init; }

    [Description("A text file to read for 'edit', instead of a command. The output is a line of fields, followed by the masked content")]
    public OpenFileFields? Open { get; init; }

    [Description("A patch for a file that 'open' has read, instead of a command. It gets a rollback by default")]
    public EditFileFields? Edit { get; init; }

    [Description("Secret values that the SQL refers to as :'name'. The upload has a random key of 32 bytes, "
        + "followed by the values in UTF-8, separated by NUL")]
    public SqlSecretFields? Secrets { get; init; }

    [Description("A file to write to the hosts or a pod instead of running a command. The rollback defaults to 'auto'")]
    public UploadFields? Upload { get; init; }

    [Description($"A file to fetch from one host or pod instead of running a command, or {FileCopy.OutputPath} for the output of a command, "
        + $"of a dump or of SQL that ends in COPY ... TO STDOUT, or {InputFile.StepFolderPath} for a tar archive of the files that a command "
        + "has changed in its 'folder'. It always needs approval")]
    public FilePlaceFields? Download { get; init; }

    [Name(63), Description("The namespace for calls that name none. Unlike 'namespace', it does not limit the command")]
    public string? DefaultNamespace { get; init; }

    [Description($"A tar.gz archive whose files a command for a cluster finds in {LocalFiles.Directory}")]
    public LocalFileFields? Files { get; init; }

    [Description("A directory that the command runs in. Upload its tar archive with POST /api/v1/input-files")]
    public FolderFields? Folder { get; init; }

    /// <summary>Creates the command, and adds the errors that involve more than one field.</summary>
    public AdHocCommand ToCommand(FieldErrors errors)
    {
        var command = CommandRules.LimitLength(ToPlainCommand(), errors);
        var infersRollback = InferRollback ?? command is { Shell: not null, NoRollback: null };
        command = InteractiveCommandRules.AddConfirmations(command with { IsRollbackDefault = infersRollback && command.Rollback is null });
        command = FileEditRules.AddEdit(command, Open?.ToOpen(), Edit?.ToEdit(), undoesWithPatch: Edit?.Undo == "patch", errors);
        command = command with { Secrets = Secrets?.ToSecrets() };
        CommandRules.CheckBeforeCopy(command, errors);
        command = FileCopyRules.AddCopy(command, Upload?.ToUpload(), Download?.ToPlace(), errors);
        command = command with { DefaultNamespace = DefaultNamespace, Files = Files?.ToFiles(), Folder = Folder?.ToFolder() };
        CommandRules.CheckAttachments(command, errors);
        return command;
    }

    private AdHocCommand ToPlainCommand() => new(Command)
    {
        Hosts = Hosts,
        Cluster = Cluster,
        Namespace = Namespace,
        Database = Database,
        Target = Target,
        MaxRows = MaxRows,
        Cwd = Cwd,
        Become = Become,
        Timeout = Timeout,
        Rollback = Rollback,
        IsGuarded = Guard,
        NoRollback = NoRollback,
        Shell = Shell?.ToShellLine(),
    };
}

internal sealed record FollowUpCommandFields : CommandFields, IValidatableObject
{
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (string.IsNullOrWhiteSpace(ToCommand(errors).Text)) errors.Fail("command", "is required");
        return errors;
    }
}
