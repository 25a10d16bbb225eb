using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Copying;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Notebooks;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.AdHoc;

/// <summary>Builds a runbook from ad hoc commands, with one step per command. The result is validated like any other runbook.</summary>
public static class AdHocRunbookBuilder
{
    private const int MaxNameLength = 200;

    // Maps each step field to the request field that its errors are reported under.
    private static readonly (string Step, string Request)[] RequestFieldMap =
    [
        ("rollback", "rollback"), ("hosts", "hosts"), ("become", "become"), ("timeout", "timeout"), ("description", "no_rollback"),
        ("cluster", "cluster"), ("namespace", "namespace"), ("database", "database"), ("max_rows", "max_rows"), ("cwd", "cwd"), ("guard", "guard"),
        ("target", "target"),
    ];

    /// <summary>Builds a runbook from an ad hoc command. If the command is invalid, returns null and sets the refusal.</summary>
    public static Runbook? BuildRunbook(AdHocCommand command, out Refusal? refusal)
    {
        refusal = null;
        // Reject angle-bracket placeholders, which a shell would parse as two redirections.
        var placeholder = command.Database is not null ? null : command.Block is null
            ? command.GetAllCommands().Where(each => each.Database is null)
                .Select(each => NotebookPlaceholders.FindUnquotedWord(ToValidatedText(each.Text))).FirstOrDefault(found => found is not null)
            : NotebookPlaceholders.FindUnfilled(command.Text) ?? NotebookPlaceholders.FindUnfilled(command.Rollback ?? "");
        if (placeholder is not null)
            return FailValidation("command",
                $"{placeholder} is a placeholder. Replace it with a value. If it is text, quote it. If it is a redirection, add a space after the operator.", out refusal);
        if (command.GetAllCommands().Any(each => each is { Copy.NeedsCluster: true, Cluster: null }))
            return FailValidation("cluster", "is required to copy a pod's file or to save a Secret", out refusal);

        var hasSql = command.GetAllCommands().Any(c => c.Database is not null);
        var loaded = RunbookLoader.LoadCommands(BuildRunbookJson(command), hasSql);
        if (loaded.Runbook is { } runbook)
            return CompleteSteps(runbook, command, out refusal);
        var errors = loaded.Problems
            .GroupBy(p => MapToRequestField(p.Path))
            .ToImmutableSortedDictionary(g => g.Key, g => g.Select(p => p.Message).Distinct().ToImmutableArray(), StringComparer.Ordinal);
        refusal = Refusal.Create(ApiError.ValidationFailed, string.Join(" ", errors.SelectMany(e => e.Value.Select(m => $"{e.Key}: {m}")))) with
        {
            Errors = errors,
        };
        return null;
    }

    private static Runbook? CompleteSteps(Runbook runbook, AdHocCommand request, out Refusal? refusal)
    {
        var lines = new PromptLinePlanner(request);
        var steps = runbook.Steps.Zip(request.GetAllCommands(), (step, command) =>
        {
            step = MarkRollback(RestoreForeignTemplates(step, command), command) with
            {
                CanExtendTimeout = request.IsAttended && command.Timeout is null,
                TypedOptions = command.Cluster is null ? null : new(command.DefaultNamespace, command.Files, command.NoRollback is not null),
                SqlSecrets = command.Secrets,
                Login = command.Login,
                TypedFolder = command.Folder,
                TestsHost = request.TestsHost,
            };
            step = step with { Copy = command.Copy };
            if (command.Folder is { } folder)
                step = step with { Folder = new(folder.Name, folder.Size, folder.Sha256), Cwd = StepFolder.CopyPath };
            if (command.Copy is { IsOutput: false, Export: null } copy)
                step = step with { Command = new() { Argv = FileCopyCommand.ListArguments(copy) } };
            return lines.AddState(step, command);
        }).ToImmutableArray();
        refusal = lines.Problem is { } problem ? Refusal.Create(ApiError.StateNotKept, problem) : null;
        return refusal is null ? runbook with { RunbookId = AdHocCommand.RunbookId, Steps = steps } : null;
    }

    /// <summary>
    /// Escapes other tools' templates, such as Docker's <c>{{json .Config}}</c>, by adding a dot after the braces. An ad hoc command has no
    /// inputs, but runbook validation would report these templates as misspelled inputs.
    /// </summary>
    private static string HideForeignTemplates(string text)
    {
        var hidden = new StringBuilder();
        foreach (var part in InputTemplateParser.Parse(text))
        {
            hidden.Append(part switch
            {
                TemplatePart.UnknownTemplate foreign => foreign.Text.Replace("{{", "{{.", StringComparison.Ordinal),
                TemplatePart.InputReference input => text.Substring(input.Index, input.Length),
                _ => ((TemplatePart.LiteralText)part).Text,
            });
        }

        return hidden.ToString();
    }

    /// <summary>An edit's label stands in for it, because the lines of a file are neither shell code nor templates.</summary>
    private static string ToValidatedText(string text) => FileEditCommand.Parse(text)?.Label ?? text;

    private static RunbookStep MarkRollback(RunbookStep step, AdHocCommand command)
    {
        if (step.Rollback is not { } rollback)
            return step with { InfersRollback = command.IsRollbackDefault };
        var isOptional = command.Rollback == AutomaticRollback.OptionalKeyword || (command.IsRollbackDefault && rollback.IsAutomatic);
        return step with { Rollback = rollback with { IsOptional = isOptional, IsDefault = command.IsRollbackDefault } };
    }

    private static bool IsReplacedForValidation(string text) => InputTemplateParser.HasTemplate(text) || FileEditCommand.Parse(text) is not null;

    private static RunbookStep RestoreForeignTemplates(RunbookStep step, AdHocCommand command)
    {
        if (IsReplacedForValidation(command.Text)) step = step with { Command = ToStepCommand(command.Text, command) };
        return command.Rollback is { } rollback && IsReplacedForValidation(rollback)
            ? step with { Rollback = step.Rollback! with { Command = ToStepCommand(rollback, command) } }
            : step;
    }

    /// <summary>
    /// Maps a path in the generated runbook to the request field, for example <c>steps[2].rollback</c> to <c>then[1].rollback</c>.
    /// </summary>
    private static string MapToRequestField(string path)
    {
        var field = RequestFieldMap.FirstOrDefault(f => path.Contains($"].{f.Step}", StringComparison.Ordinal)).Request ?? "command";
        var end = path.IndexOf(']', StringComparison.Ordinal);
        return end > 0 && int.TryParse(path.AsSpan("steps[".Length, end - "steps[".Length), CultureInfo.InvariantCulture, out var stepIndex)
            && stepIndex > 0
            ? string.Create(CultureInfo.InvariantCulture, $"then[{stepIndex - 1}].{field}")
            : field;
    }

    private static Runbook? FailValidation(string field, string message, out Refusal? refusal)
    {
        refusal = Refusal.Create(ApiError.ValidationFailed, $"{field}: {message}") with
        {
            Errors = ImmutableSortedDictionary<string, ImmutableArray<string>>.Empty.Add(field, [message]),
        };
        return null;
    }

    /// <summary>
    /// Converts command text to its runbook form. Plain words become an argument list, which every profile allows. Anything else becomes a
    /// script that stops at the first failure or unset variable.
    /// </summary>
    public static (IReadOnlyList<string>? Words, string Script) ParseCommandText(string text) => PlainCommandParser.Parse(text) is { } words
        ? (words, "")
        : (null, (text.StartsWith("#!", StringComparison.Ordinal) ? "" : ScriptInputFormatter.SandboxHeader) + text.Trim());

    internal static StepCommand ToStepCommand(string text)
    {
        var (words, script) = ParseCommandText(text);
        return words is null ? new() { Argv = [script], Shell = true } : new() { Argv = [.. words] };
    }

    /// <summary>People paste bash, and <c>sh</c> can run the same text with another result, as its <c>echo</c> does with a backslash.</summary>
    private static StepCommand ToBashCommand(string text)
    {
        var command = ToStepCommand(text);
        if (text.StartsWith("#!", StringComparison.Ordinal) || (!command.Shell && !BashFeatureFinder.IsBashBuiltin(command.Argv)))
            return command;
        return new() { Argv = [AdHocScript.Header + text.Trim()], Shell = true };
    }

    /// <summary>As with ssh, neither a failure nor an unset variable stops the script, and a first line with <c>#!</c> is a comment.</summary>
    private static StepCommand ToWrappedCommand(string text) =>
        ToBashCommand(text) is { Shell: false } plain ? plain : PromptScript.Create(text.Trim(), [], "+eu");

    /// <summary>A notebook's block runs as it would in a terminal: in its own shell, and without stopping at the first failure.</summary>
    private static StepCommand ToStepCommand(string text, AdHocCommand source)
    {
        if (source.Database is not null)
            return new() { Argv = [text] };
        if (FileEditCommand.Parse(text) is not null)
            return new() { Argv = [text], Shell = true };
        if (source is { IsWrapped: true, Hosts.IsDefaultOrEmpty: false })
            return ToWrappedCommand(text);
        if (source.Block is not { } block)
            return source is { Hosts.IsDefaultOrEmpty: true, Target: null } ? ToStepCommand(text) : ToBashCommand(text);
        if (MarkdownTerminalTracker.CreateCommand(text, block.Shell) is { Shell: false } plain)
            return plain;
        var shebang = block.Shell == "sh" || text.StartsWith("#!", StringComparison.Ordinal) ? "" : $"#!/usr/bin/env {block.Shell}\n";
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

    private static string GetTitleText(AdHocCommand command) => command.Copy is { } copy ? FileCopyCommand.FormatTitle(copy, command.Text)
        : Kubernetes.KubeCommandText.FormatEditTitle(command.Text) ?? JoinSqlLines(command);

    // In SQL, a line break does not end a statement. It does end a comment, and what follows must not look commented out.
    private static string JoinSqlLines(AdHocCommand command) => command.Database is null ? ToValidatedText(command.Text) : string.Join(
        command.Text.Contains("--", StringComparison.Ordinal) || command.Text.Contains('#', StringComparison.Ordinal) ? " ↵ " : " ",
        command.Text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));

    private static string BuildRunbookJson(AdHocCommand command)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("runbook_id", "rb-" + AdHocCommand.RunbookId);
            json.WriteString("title", FormatStepName(string.Join('\n', command.GetAllCommands().Select(GetTitleText))) is { Length: > 0 } title
                ? title
                : "empty");
            json.WriteStartArray("steps");
            foreach (var stepCommand in command.GetAllCommands())
                WriteStep(json, stepCommand);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.ToArray());
    }

    private static void WriteStep(Utf8JsonWriter json, AdHocCommand command)
    {
        json.WriteStartObject();
        json.WriteString("name", FormatStepName(GetTitleText(command)) is { Length: > 0 } line ? line : "empty");
        WriteCommand(json, command.Text, command);
        WriteOptionalString(json, "terminal", command is { Block: not null, Database: null } ? "notebook" : null);
        WriteOptionalString(json, "database", command.Database);
        if (command.MaxRows is { } maxRows)
            json.WriteNumber("max_rows", maxRows);
        if (!command.Hosts.IsDefaultOrEmpty)
        {
            json.WriteStartArray("hosts");
            foreach (var host in command.Hosts)
                json.WriteStringValue(host);
            json.WriteEndArray();
        }

        WriteOptionalString(json, "cwd", ToLiteralDirectory(command.Cwd));
        WriteOptionalString(json, "cluster", command.Cluster);
        WriteOptionalString(json, "namespace", command.Namespace);
        WriteOptionalString(json, TargetReference.Field, command.Target);
        WriteOptionalString(json, "become", command.Become);
        WriteOptionalString(json, "timeout", command.Timeout);
        if (command.IsGuarded)
            json.WriteBoolean("guard", true);
        if (command.Rollback is AutomaticRollback.Keyword or AutomaticRollback.OptionalKeyword)
        {
            json.WriteString("rollback", AutomaticRollback.Keyword);
        }
        else if (command.Rollback is { } rollback)
        {
            json.WriteStartObject("rollback");
            WriteCommand(json, rollback, command);
            json.WriteEndObject();
        }

        if (command.NoRollback is { } reason)
        {
            json.WriteBoolean("irreversible", true);
            json.WriteString("description", "Nothing undoes it: " + reason);
        }

        json.WriteEndObject();
    }

    private static void WriteCommand(Utf8JsonWriter json, string text, AdHocCommand source)
    {
        if (source.Database is not null)
        {
            json.WriteString("sql", HideForeignTemplates(text));
            return;
        }

        var command = ToStepCommand(HideForeignTemplates(ToValidatedText(text)), source);
        if (command.Shell)
        {
            json.WriteString("command", command.Argv[0]);
            json.WriteBoolean("shell", true);
            return;
        }

        json.WriteStartArray("command");
        foreach (var word in command.Argv)
            json.WriteStringValue(word);
        json.WriteEndArray();
    }

    /// <summary>In a runbook, these directories stand for the login directory and the step's folder, so they need another spelling.</summary>
    public static string? ToLiteralDirectory(string? directory) =>
        directory is not null && (directory == "/work" || StepFolder.IsInCopy(directory)) ? "/." + directory : directory;

    private static void WriteOptionalString(Utf8JsonWriter json, string name, string? value)
    {
        if (value is not null)
            json.WriteString(name, value);
    }
}
