using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Comments;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Notebooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Drafts a Markdown runbook from the commands and comments of an investigation.</summary>
public sealed class RunbookDraftWriter(
    ISessionReader sessions, ISessionCommentStore comments, ServiceAccountAuthorizer accounts, RunAuthorizer access, AccessMapProvider maps,
    ProposedRunbookAuthorizer proposals)
{
    /// <summary>The maximum number of commands in a draft. The run of each command is loaded in full.</summary>
    public const int MaxCommands = NotebookHistoryReader.MaxCommands;

    private const int PageSize = 200;

    public async Task<string> BuildMarkdownDraftAsync(Actor actor, StoredInvestigation stored, CancellationToken cancellationToken)
    {
        var (tenant, investigation) = (actor.Tenant, stored.Investigation);
        var timeline = new List<(DateTimeOffset At, object What)>();
        var filter = new SessionFilter { ParentId = investigation.InvestigationId, Limit = PageSize, IncludeSteps = false };
        filter = await access.RestrictAsync(actor, filter, cancellationToken);
        var listed = new List<SessionView>();
        for (var pages = 0; pages < MaxCommands / PageSize && (pages == 0 || filter.Cursor is not null); pages++)
        {
            var page = await sessions.ListSessionsAsync(tenant, filter, cancellationToken);
            listed.AddRange(page.Items);
            filter = filter with { Cursor = page.NextCursor };
        }

        if (filter.Cursor is not null)
            timeline.Add((DateTimeOffset.MinValue, new DraftComment("Cavra", $"This draft covers only the last {MaxCommands} commands.")));
        foreach (var session in listed.OrderBy(s => s.SessionId.Value))
        {
            var run = await sessions.GetViewAtEventAsync(tenant, session.SessionId, session.LastEventSeq, cancellationToken);
            if (run is null || RunDescriber.IsProbe(run))
                continue;
            timeline.AddRange(ListCommands(await sessions.AttachOutputTailsAsync(run, cancellationToken))
                .SelectMany(entry => entry is DraftCommand command ? ToEntries(command) : [entry])
                .Select(entry => (session.CreatedAt, entry)));
        }

        var commentPage = await comments.ListCommentsAsync(tenant, investigation.InvestigationId, RunComment.MaxPerSession, null, cancellationToken);
        timeline.AddRange(commentPage.Items.Where(c => c.Text is not null).Select(c => (c.CreatedAt, (object)new DraftComment(c.Author, c.Text!))));
        var title = investigation.Reason ?? investigation.TicketId;
        var targets = timeline.Select(entry => entry.What).OfType<DraftCommand>()
            .Select(c => $"{string.Join(' ', c.Hosts)} {c.Database} {c.Cluster} {c.Target}");
        var id = proposals.RestrictId(await maps.GetMapAsync(tenant), actor, RunbookDraftGenerator.CreateRunbookId(title), string.Join(' ', targets));
        return RunbookDraftGenerator.GenerateMarkdown(new(
            id, title,
            InvestigationService.GetEnvironment(investigation).ToWireName(), [.. timeline.OrderBy(d => d.At).Select(d => d.What)])
        {
            Page = investigation.Page,
            SecretVariables =
                [.. stored.Notebook.Values.Where(v => v.SealedValue is not null).Select(v => NotebookPlaceholders.GetVariableName(v.Name))],
            AlertValues = await ReadAlertInputsAsync(actor, investigation.TicketId, cancellationToken),
        });
    }

    /// <summary>Returns the inputs of the run that the ticket's alert started.</summary>
    private async Task<IReadOnlyDictionary<string, string>> ReadAlertInputsAsync(Actor actor, string ticket, CancellationToken cancellationToken)
    {
        var tenant = actor.Tenant;
        var filter = new SessionFilter { TicketId = ticket, Source = SessionSource.Hook, Limit = 1, IncludeSteps = false };
        filter = await access.RestrictAsync(actor, filter, cancellationToken);
        var none = ImmutableDictionary<string, string>.Empty;
        if ((await sessions.ListSessionsAsync(tenant, filter, cancellationToken)).Items is not [var session]
            || !accounts.CanViewEnvironment(actor, session.Environment))
            return none;
        if (await sessions.GetViewAtEventAsync(tenant, session.SessionId, 1, cancellationToken) is not { Inputs: { } inputs })
            return none;
        return inputs.Json.Select(i => (i.Key, Value: ReadString(i.Value))).Where(i => i.Value is not null)
            .ToDictionary(i => i.Key, i => i.Value!, StringComparer.Ordinal);
    }

    private static object[] ToEntries(DraftCommand command) => FileEditCommand.Parse(command.Text) switch
    {
        null => [command],
        { Action: FileEditAction.Edit } edit when command.Succeeded => ConvertEdit(command, edit),
        _ => [],
    };

    /// <summary>An edit fits only one version of its file, so the draft has a script that changes the same lines.</summary>
    private static object[] ConvertEdit(DraftCommand command, FileEditCommand edit)
    {
        if (DraftEditScript.Build(edit) is not { } script)
            return [new DraftComment("Cavra", $"{edit.Subject} was edited by hand here. Add a step that makes this change.")];

        // A reversed patch is bound to the same version.
        var rollback = FileEditCommand.Parse(command.Rollback) is null ? command.Rollback : null;
        return [command with { Text = script, Title = $"Edit `{edit.Path}`", Rollback = rollback }];
    }

    private static IEnumerable<object> ListCommands(SessionView session)
    {
        var inputs = session.Inputs?.Json ?? ImmutableSortedDictionary<string, string>.Empty;
        // Among the steps of commands, only generated previews have an ID.
        var steps = session.Steps.RemoveAll(step => session.RunbookId == AdHocCommand.RunbookId && step.StepId is not null);
        if (steps[0].LineStep is not null)
            yield return new DraftComment("Cavra", "The next lines ran host by host. In this draft, each step runs on all hosts before the next.");
        var lines = steps.GroupBy(step => step.LineStep ?? step.StepNumber);
        steps = [.. lines.Select(copies => copies.FirstOrDefault(step => step.State == StepState.Succeeded, copies.First()))];
        yield return ReadCommand(session, steps[0], inputs);
        if (session.RunbookId != AdHocCommand.RunbookId || !inputs.TryGetValue("then", out var then))
            yield break;
        using var document = JsonDocument.Parse(then);
        // The first step can stand for several changes to rows.
        var joinedCount = Math.Max(0, document.RootElement.GetArrayLength() + 1 - steps.Length);
        foreach (var (index, element) in document.RootElement.EnumerateArray().Index())
        {
            var values = element.EnumerateObject().ToImmutableSortedDictionary(g => g.Name, g => g.Value.GetRawText());
            yield return ReadCommand(session, steps[Math.Max(0, index + 1 - joinedCount)], values);
        }
    }

    private static object ReadCommand(SessionView session, StepView step, ImmutableSortedDictionary<string, string> inputs)
    {
        // The file's content has expired by the time that the runbook is used.
        if (step.Copy is not null)
            return new DraftComment("Cavra", $"This draft omits a file transfer: {step.Name}.");
        if (PipedInput.Find(step.Files) is not null)
            return new DraftComment("Cavra", $"This draft omits a command with piped input: {step.Name}. Add it as a step with a `file` input.");
        if (session.RunbookId == AdHocCommand.RunbookId && inputs.ContainsKey("folder"))
            return new DraftComment("Cavra", $"This draft omits a command that brought a folder: {step.Name}. Add it as a step with `folder`.");
        string? GetInput(string name) => inputs.GetValueOrDefault(name) is { } json ? ReadString(json) : null;
        var isCommand = session.RunbookId == AdHocCommand.RunbookId;
        var commandText = GetInput("command") ?? step.Command.ToString();
        if (GetInput("cwd") is { } directory)
            commandText = $"cd {ShellQuoting.Quote(directory)}\n{commandText}";
        var isToleratedFailure = IsToleratedFailure(session, step);
        if (isToleratedFailure)
            commandText = $"{{\n{commandText}\n}} || true";
        return new DraftCommand(isCommand ? commandText : null, isCommand ? SelectHosts(session, step, inputs) : [])
        {
            Runbook = isCommand ? null : session.RunbookId,
            Become = GetInput("become"),
            Shell = isCommand ? step.Shell : null,
            Timeout = GetInput("timeout"),
            Cluster = GetInput("cluster"),
            Target = isCommand ? GetInput(TargetReference.Field) : null,
            Database = isCommand ? GetInput("database") : null,
            MaxRows = isCommand ? inputs.GetValueOrDefault("max_rows") : null,
            Namespace = GetInput("namespace") ?? GetInput("default_namespace"),
            Block = isCommand && GetInput(NotebookBlockRef.IdInput) is { } block
                ? new(block, GetInput("shell") ?? "bash", GetInput("template") ?? commandText)
                : null,
            Rollback = GetInput("rollback"),
            IsGuarded = isCommand && inputs.ContainsKey("guard"),
            NoRollbackReason = GetInput("no_rollback"),
            Succeeded = session.State == SessionState.Completed || (isCommand && step.State == StepState.Succeeded) || isToleratedFailure,
            Output = session.Outputs.GetValueOrDefault(step.StepNumber)?.StdoutTail ?? "",
        };
    }

    /// <summary>A line such as <c>cd data; grep error log</c> fails, but the lines after it depend on its directory.</summary>
    private static bool IsToleratedFailure(SessionView session, StepView step) =>
        step is { State: StepState.Failed, Reason: StepReason.ExitCode, Shell: not null }
        && (session.State == SessionState.Completed || step is { Shell.ChangesState: true, Effect.Action: EffectAction.Read });

    /// <summary>If a queue has stopped halfway, a later run repeats its lines on the other hosts.</summary>
    private static ImmutableArray<string> SelectHosts(SessionView session, StepView step, ImmutableSortedDictionary<string, string> inputs)
    {
        if (step.LineStep is null || session.State == SessionState.Completed)
            return ReadHosts(inputs);
        var copies = session.Steps.Where(other => other.LineStep == step.LineStep).ToList();
        var succeeded = copies.FindAll(copy => copy.State == StepState.Succeeded);
        return succeeded.Count == copies.Count ? ReadHosts(inputs) : [.. succeeded.Select(copy => copy.Hosts[0].Host)];
    }

    private static ImmutableArray<string> ReadHosts(ImmutableSortedDictionary<string, string> inputs)
    {
        var json = inputs.GetValueOrDefault("hosts");
        if (json is null) return [];
        using var document = JsonDocument.Parse(json);
        return [.. document.RootElement.EnumerateArray().Select(h => h.GetString()!)];
    }

    private static string? ReadString(string json)
    {
        using var document = JsonDocument.Parse(json);
        return document.RootElement.ValueKind == JsonValueKind.String ? document.RootElement.GetString() : null;
    }
}
