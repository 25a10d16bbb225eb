using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Databases;
using Cavra.Actors.Hosts.Copying;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.AdHoc;

/// <summary>Builds a runbook from ad hoc commands, with one step per command. The result is validated like any other runbook.</summary>
public static class AdHocRunbookBuilder
{
    private const int MaxNameLength = 200;

    /// <summary>Builds a runbook from an ad hoc command. If the command is invalid, returns null and sets the refusal.</summary>
    public static Runbook? BuildRunbook(AdHocCommand command, out Refusal? refusal)
    {
        refusal = AdHocCommandValidator.CheckRequest(command);
        if (refusal is not null)
            return null;

        var masked = new Runbook
        {
            RunbookId = AdHocCommand.RunbookId,
            Title = command.IsPrivate ? AdHocCommand.PrivateTitle : FormatName(string.Join('\n', command.GetAllCommands().Select(GetTitleText))),
            Environments = RunbookBinder.AllEnvironments,
            Steps = [.. command.GetAllCommands().Select(each => CreateStep(each, text => AdHocCommandValidator.MaskText(text, each)))],
        };
        refusal = AdHocCommandValidator.CheckSteps(masked, command);
        if (refusal is not null)
            return null;

        var lines = new PromptLinePlanner(command);
        var steps = command.GetAllCommands().Select(each => lines.AddState(BuildStep(each, command), each)).ToImmutableArray();
        refusal = lines.Problem is { } problem ? Refusal.Create(ApiError.StateNotKept, problem) : null;
        return refusal is null ? masked with { Steps = steps, Intent = RunIntent.ForCommands } : null;
    }

    /// <summary>Builds the step that runs, with the options that a runbook's author cannot set.</summary>
    private static RunbookStep BuildStep(AdHocCommand command, AdHocCommand request)
    {
        var step = MarkRollback(CreateStep(command, text => text), command) with
        {
            CanExtendTimeout = request.IsAttended && command.Timeout is null,
            TypedOptions = command.Cluster is null ? null : new(command.DefaultNamespace, command.Files),
            SqlSecrets = command.Secrets,
            Login = command.Login,
            TypedFolder = command.Folder,
            TestsHost = request.TestsHost,
            Copy = command.Copy,
            Input = command.Input,
        };
        if (request.IsPrivate)
            step = step with { Name = AdHocCommand.PrivateTitle };
        if (command.Folder is { } folder)
            step = step with { Folder = new(folder.Name, folder.Size, folder.Sha256), Cwd = StepFolder.CopyPath };
        if (command.Copy is { IsOutput: false, Export: null, IsImport: false } copy)
            step = step with { Command = new() { Argv = FileCopyCommand.ListArguments(copy) } };
        return step;
    }

    /// <summary>Creates a step with the fields that a runbook could also have.</summary>
    /// <param name="prepareText">Converts the text of the command and of its rollback.</param>
    private static RunbookStep CreateStep(AdHocCommand command, Func<string, string> prepareText)
    {
        var isSql = HasSql(command);
        var hosts = command.Database is not null || command.Hosts.IsDefault ? [] : command.Hosts;
        var defaultTimeout = GetDefaultTimeout(command);
        var step = new RunbookStep
        {
            Name = FormatName(GetTitleText(command)),
            Description = command.NoRollback is { } reason ? "Nothing undoes it: " + reason : null,
            Command = ToStepCommand(prepareText(command.Text), command),
            Timeout = DurationFormat.TryParse(command.Timeout, out var timeout) ? timeout : defaultTimeout,
            Connector = isSql ? PlannedDatabase.ConnectorName : StepFieldSchemas.GetDefaultConnector(hosts),
            Hosts = hosts,
            Become = command.Become,
            Cluster = command.Cluster,
            Namespace = command.Namespace,
            Database = command.Database,
            MaxRows = command.MaxRows,
            Target = command.Target,
            Terminal = command.Block is null || isSql ? null : "notebook",
            Guard = command.IsGuarded ? new(PlannedGuard.DefaultTimeoutSeconds) : null,
            Irreversible = command.NoRollback is not null,
            RequiresRollback = command.Rollback is not null,
            Rollback = command.Rollback switch
            {
                null => null,
                AutomaticRollback.Keyword or AutomaticRollback.OptionalKeyword => AutomaticRollback.Command,
                var text => new(ToStepCommand(prepareText(text), command), defaultTimeout, ["failure"]) { Become = command.Become },
            },
        };
        return ToLiteralDirectory(command.Cwd) is { } directory ? step with { Cwd = ShortFormExpander.ExpandTimestamp(directory) } : step;
    }

    /// <summary>Returns whether the command's text is SQL. A database also takes a dump.</summary>
    internal static bool HasSql(AdHocCommand command) => command.Database is not null && !DumpCommand.IsDump(command.Text);

    private static TimeSpan GetDefaultTimeout(AdHocCommand command)
    {
        if (command.Database is null)
            return RunbookStep.DefaultTimeout;
        return HasSql(command) ? DatabaseStepFields.DefaultTimeout : DumpCommand.DefaultTimeout;
    }

    private static RunbookStep MarkRollback(RunbookStep step, AdHocCommand command)
    {
        if (step.Rollback is not { } rollback)
            return step with { InfersRollback = command.IsRollbackDefault };
        var isOptional = command.Rollback == AutomaticRollback.OptionalKeyword || (command.IsRollbackDefault && rollback.IsAutomatic);
        return step with { Rollback = rollback with { IsOptional = isOptional, IsDefault = command.IsRollbackDefault } };
    }

    /// <summary>Truncation can split a surrogate pair. Encoding replaces the remaining half with U+FFFD.</summary>
    private static string FormatName(string text) =>
        FormatStepName(text) is { Length: > 0 } name ? Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(name)) : "empty";

    /// <summary>
    /// Converts command text to its runbook form. Plain words become an argument list, which every profile allows. Anything else becomes a
    /// script that stops at the first failure or unset variable.
    /// </summary>
    public static (IReadOnlyList<string>? Words, string Script) ParseCommandText(string text) => DefaultShell.CreateCommand(text) switch
    {
        { Shell: true, Argv: [var script] } => (null, script),
        var plain => (plain.Argv, ""),
    };

    internal static StepCommand ToStepCommand(string text) => DefaultShell.CreateCommand(text);

    /// <summary>As with ssh, neither a failure nor an unset variable stops the script, and a first line with <c>#!</c> is a comment.</summary>
    private static StepCommand ToWrappedCommand(string text) =>
        ToStepCommand(text) is { Shell: false } plain ? plain : PromptScript.Create(text.Trim(), [], "+eu");

    /// <summary>A notebook's block runs as it would in a terminal: in its own shell, and without stopping at the first failure.</summary>
    private static StepCommand ToStepCommand(string text, AdHocCommand source)
    {
        if (HasSql(source))
            return new() { Argv = [text] };
        if (FileEditCommand.Parse(text) is not null)
            return new() { Argv = [text], Shell = true };
        if (source is { IsWrapped: true, Hosts.IsDefaultOrEmpty: false })
            return ToWrappedCommand(text);
        if (source.Block is not { } block)
            return ToStepCommand(text);
        if (MarkdownTerminalTracker.CreateCommand(text, block.Shell) is { Shell: false } plain)
            return plain;
        var shell = block.Shell == "sh" && BashFeatureFinder.Find(text) is not null ? "bash" : block.Shell;
        var shebang = shell == "sh" || text.StartsWith("#!", StringComparison.Ordinal) ? "" : $"#!/usr/bin/env {shell}\n";
        return new() { Argv = [shebang + text], Shell = true };
    }

    /// <summary>Formats the command as a single-line display name, truncated if necessary.</summary>
    public static string FormatStepName(string text)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var line = string.Join(' ', lines.Select((part, index) => index == lines.Length - 1 ? part : EndLine(part)))
            .Replace("{{", "{ {", StringComparison.Ordinal).Replace("{{", "{ {", StringComparison.Ordinal).Replace('\t', ' ');
        return line.Length <= MaxNameLength ? line : line[..(MaxNameLength - 4)] + " ...";
    }

    internal static bool IsWholeInName(string line) => line.Length <= MaxNameLength;

    private static string EndLine(string line)
    {
        // After a semicolon, the next line would look like part of a comment.
        if (line.StartsWith('#') || line.Contains(" #", StringComparison.Ordinal))
            return line + " ↵";
        if (line is [.. var continued, ' ', '\\'] && !continued.EndsWith('\\'))
            return continued.TrimEnd();
        return line is [.., not '\\', ';'] ? line : line + ";";
    }

    private static string GetTitleText(AdHocCommand command)
    {
        var text = command.Input is null ? command.Text : PipedInputCommand.FormatTitle(command.Text);
        if (command.Copy is { } copy)
            return FileCopyCommand.FormatTitle(copy, text);
        return Kubernetes.KubeCommandText.FormatEditTitle(text) ?? JoinSqlLines(command with { Text = text });
    }

    // In SQL, a line break does not end a statement. It does end a comment, and what follows must not look commented out.
    private static string JoinSqlLines(AdHocCommand command)
    {
        if (command.Database is null)
            return AdHocCommandValidator.ReplaceEdit(command.Text);
        var hasComment = command.Text.Contains("--", StringComparison.Ordinal) || command.Text.Contains('#', StringComparison.Ordinal);
        var lines = command.Text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return string.Join(hasComment ? " ↵ " : " ", lines);
    }

    /// <summary>In a runbook, these directories stand for the login directory and the step's folder, so they need another spelling.</summary>
    public static string? ToLiteralDirectory(string? directory) =>
        directory is not null && (directory == "/work" || StepFolder.IsInCopy(directory)) ? "/." + directory : directory;
}
