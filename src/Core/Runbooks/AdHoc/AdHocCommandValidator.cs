using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Notebooks;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.AdHoc;

/// <summary>Holds ad hoc commands to the limits and rules of a runbook's steps, and reports each problem under its request field.</summary>
internal static class AdHocCommandValidator
{
    /// <summary>SQL is never stored as a runbook, so it can be larger than one. A character can take six bytes in JSON.</summary>
    private const int MaxSqlBytes = 8 * AdHocCommand.MaxSqlLength;

    // Maps each step field to the request field that its errors are reported under.
    private static readonly (string Step, string Request)[] RequestFieldMap =
    [
        ("rollback", "rollback"), ("hosts", "hosts"), ("become", "become"), ("timeout", "timeout"), ("description", "no_rollback"),
        ("cluster", "cluster"), ("namespace", "namespace"), ("database", "database"), ("max_rows", "max_rows"), ("cwd", "cwd"), ("guard", "guard"),
        ("target", "target"),
    ];

    /// <summary>Returns why the commands cannot become steps, or null.</summary>
    public static Refusal? CheckRequest(AdHocCommand request)
    {
        if (FindPlaceholder(request) is { } placeholder)
        {
            return Refuse(("command",
                $"{placeholder} is a placeholder. Replace it with a value. If it is text, quote it. If it is a redirection, add a space after the operator."));
        }

        if (request.GetAllCommands().Any(each => each is { Copy.NeedsCluster: true, Cluster: null }))
            return Refuse(("cluster", "is required to copy a pod's file"));
        return null;
    }

    /// <summary>Returns why the steps are invalid, or null.</summary>
    /// <param name="runbook">The request's steps, built from the texts that <see cref="MaskText"/> returns.</param>
    public static Refusal? CheckSteps(Runbook runbook, AdHocCommand request)
    {
        var steps = RawNodeFactory.CreateList(SourcePosition.Start, runbook.Steps.Zip(request.GetAllCommands(), ListFields));
        var fields = RawNodeFactory.CreateMap(SourcePosition.Start, ("title", ToNode(runbook.Title)), ("steps", steps));
        var problems = new RunbookProblemCollector();
        new ShapeValidator(problems).ValidateNode(fields, RunbookSchemaDefinition.Runbook, "");
        new RunbookValidator(problems, fields, isStored: false).Validate(runbook);
        if (problems.HasProblems)
            return Refuse(problems.ToSortedList().Select(problem => (MapToRequestField(problem.Path), problem.Message)));

        var size = Encoding.UTF8.GetByteCount(CanonicalRunbookSerializer.ToJson(runbook));
        var maxSize = request.GetAllCommands().Any(each => each.Database is not null) ? MaxSqlBytes : RunbookLoader.MaxBytes;
        return size > maxSize ? Refuse(("command", $"The commands have {size} bytes; the maximum is {maxSize}.")) : null;
    }

    /// <summary>
    /// Returns the text that is validated. Other tools' templates, such as <c>{{ name }}</c>, get a dot after the braces, so that they are not
    /// reported as misspelled inputs.
    /// </summary>
    public static string MaskText(string text, AdHocCommand source)
    {
        text = source.Database is null ? ReplaceEdit(text) : text;
        return string.Concat(InputTemplateParser.Parse(text).Select(part => part switch
        {
            TemplatePart.UnknownTemplate foreign => foreign.Text.Replace("{{", "{{.", StringComparison.Ordinal),
            TemplatePart.InputReference input => text.Substring(input.Index, input.Length),
            _ => ((TemplatePart.LiteralText)part).Text,
        }));
    }

    /// <summary>Replaces an edit with its label, because the lines of a file are neither shell code nor templates.</summary>
    public static string ReplaceEdit(string text) => FileEditCommand.Parse(text)?.Label ?? text;

    /// <summary>Finds a placeholder in angle brackets, which a shell would parse as two redirections.</summary>
    private static string? FindPlaceholder(AdHocCommand request)
    {
        if (request.Database is not null)
            return null;
        if (request.Block is not null)
            return NotebookPlaceholders.FindUnfilled(request.Text) ?? NotebookPlaceholders.FindUnfilled(request.Rollback ?? "");
        return request.GetAllCommands().Where(each => each.Database is null)
            .Select(each => NotebookPlaceholders.FindUnquotedWord(ReplaceEdit(each.Text))).FirstOrDefault(found => found is not null);
    }

    /// <summary>Lists the values that the requester chose, under the names by which the schema limits them.</summary>
    private static RawMap ListFields(RunbookStep step, AdHocCommand command) => RawNodeFactory.CreateMap(
        SourcePosition.Start,
        ("name", ToNode(step.Name)),
        ToCommandField(step.Command, command),
        (DatabaseStepFields.DatabaseField, ToNode(step.Database)),
        (DatabaseStepFields.MaxRowsField, ToNode(step.MaxRows)),
        ("hosts", command.Hosts.IsDefaultOrEmpty ? null : ToNode(command.Hosts)),
        (StepDirectory.Field, command.Cwd is null ? null : ToNode(step.Cwd)),
        ("cluster", ToNode(step.Cluster)),
        ("namespace", ToNode(step.Namespace)),
        (TargetReference.Field, ToNode(step.Target)),
        ("become", ToNode(command.Become)),
        ("timeout", ToNode(command.Timeout)),
        (GuardField.Name, command.IsGuarded ? RawNodeFactory.CreateTrue(SourcePosition.Start) : null),
        ("rollback", ToNode(step.Rollback, command)),
        ("description", ToNode(step.Description)));

    private static (string Name, RawNode? Value) ToCommandField(StepCommand command, AdHocCommand source)
    {
        if (AdHocRunbookBuilder.HasSql(source))
            return (DatabaseStepFields.SqlField, ToNode(command.Argv[0]));
        return ("command", command.Shell ? ToNode(command.Argv[0]) : ToNode(command.Argv));
    }

    private static RawMap? ToNode(RollbackCommand? rollback, AdHocCommand source) =>
        rollback is { IsAutomatic: false } ? RawNodeFactory.CreateMap(SourcePosition.Start, ToCommandField(rollback.Command, source)) : null;

    private static RawScalar? ToNode(string? text) => text is null ? null : RawNodeFactory.CreateString(SourcePosition.Start, text);

    private static RawScalar? ToNode(int? number) =>
        number is { } value ? new(SourcePosition.Start, ScalarKind.Integer, value.ToString(CultureInfo.InvariantCulture)) : null;

    private static RawList ToNode(ImmutableArray<string> texts) =>
        RawNodeFactory.CreateList(SourcePosition.Start, texts.Select(text => RawNodeFactory.CreateString(SourcePosition.Start, text)));

    /// <summary>Maps the path of a step's field to the request field, for example <c>steps[2].rollback</c> to <c>then[1].rollback</c>.</summary>
    private static string MapToRequestField(string path)
    {
        var field = RequestFieldMap.FirstOrDefault(f => path.Contains($"].{f.Step}", StringComparison.Ordinal)).Request ?? "command";
        var end = path.IndexOf(']', StringComparison.Ordinal);
        return end > 0 && int.TryParse(path.AsSpan("steps[".Length, end - "steps[".Length), CultureInfo.InvariantCulture, out var stepIndex)
            && stepIndex > 0
            ? string.Create(CultureInfo.InvariantCulture, $"then[{stepIndex - 1}].{field}")
            : field;
    }

    private static Refusal Refuse(params IEnumerable<(string Field, string Message)> problems)
    {
        var errors = problems.GroupBy(problem => problem.Field, problem => problem.Message)
            .ToImmutableSortedDictionary(group => group.Key, group => group.Distinct().ToImmutableArray(), StringComparer.Ordinal);
        var detail = string.Join(" ", errors.SelectMany(error => error.Value.Select(message => $"{error.Key}: {message}")));
        return Refusal.Create(ApiError.ValidationFailed, detail) with { Errors = errors };
    }
}
