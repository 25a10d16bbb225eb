using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Investigations.Guided;

/// <summary>Where guided mode continues after a block. If neither value is set, it continues with the next open block.</summary>
internal sealed record BlockOutcome(int? GoTo = null, int? ExitCode = null);

/// <summary>Shows one block and carries out the user's choices until the block succeeds, is skipped or is left.</summary>
internal sealed class BlockDialog(ApiCommandContext call, NotebookClient client, NotebookPrinter printer, AnswerReader answers, string blockId)
{
    private BlockOverrides _overrides = new();

    private CommandBlock Block => client.Blocks.FirstOrDefault(b => b.Id == blockId)
        ?? throw new InvalidDataException("someone replaced the investigation's document, and this block is no longer in it. Run the command again with --guided");

    // An edited command no longer takes its values from the placeholders, but it can still read variables.
    private List<BlockPlaceholder> OpenPlaceholders =>
        [.. Block.Placeholders.Where(p => !p.IsAnswered && _overrides.Command?.Contains(p.Text, StringComparison.Ordinal) != false)];

    private bool NeedsDatabase => Block.Shell == "sql" && client.GetDatabase(Block, _overrides) is null;

    // Piped answers were written without this question.
    private bool NeedsTarget => answers.IsInteractive && !client.IsSandboxChosen && Block.Shell != "sql"
        && client.GetTarget(Block, _overrides) is ({ Count: 0 }, "");

    internal async Task<BlockOutcome> RunAsync()
    {
        try
        {
            printer.PrintBlock(Block);
            if (Block.State == "running" && await ResumeWatchingAsync() is { } resumed) return resumed;
            await AskForValuesAsync(OpenPlaceholders, "press Enter to decide later", keepsEmpty: false);
            if (Block.Shell == "sql" && client.Database is null && await ListDatabasesAsync() is [var only])
                client.Database = only;
            await ShowCommandAsync(isAfterSource: true);
            while (true)
            {
                if (await HandleNextAnswerAsync() is { } outcome) return outcome;
            }
        }
        catch (InvalidDataException error)
        {
            throw new CliFailureException(error.Message);
        }
    }

    private async Task<BlockOutcome?> HandleNextAnswerAsync()
    {
        var answer = await answers.AskAsync("[r]un, [e]dit, [s]kip, [t]arget, [q]uit, or ? for more: ");
        try
        {
            return await HandleAnswerAsync(answer.Trim().ToLowerInvariant());
        }
        catch (CliFailureException error) when (answers.IsInteractive && error.Code != ApiError.InvestigationClosed)
        {
            printer.PrintProblem(error.Message);
            return null;
        }
    }

    private async Task<BlockOutcome?> HandleAnswerAsync(string answer)
    {
        switch (answer.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            case []:
                return null;
            case ["r" or "run"]:
                return await RunBlockAsync();
            case ["s" or "skip"]:
                await client.SkipAsync(Block);
                return new();
            case ["q" or "quit"]:
                return new(ExitCode: ExitCodes.Ok);
            case ["g" or "go", var text]:
                return int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= client.Blocks.Count()
                    ? new(GoTo: number)
                    : throw new CliFailureException($"block '{text}' does not exist; enter a number from 1 to {client.Blocks.Count()}", ExitCodes.Usage);
            case ["p" or "propose"]:
                await new BlockPolicyProposer(call, client).ProposeAsync(Block, _overrides);
                return null;
            case ["l" or "list"]:
                printer.PrintList();
                return null;
            case ["state"]:
                printer.PrintShellState();
                return null;
            case ["?" or "h" or "help"]:
                printer.PrintHelp();
                return null;
            default:
                await ChangeBlockAsync(answer);
                await ShowCommandAsync(isAfterSource: false);
                return null;
        }
    }

    private async Task ChangeBlockAsync(string answer)
    {
        switch (answer)
        {
            case "e" or "edit":
                _overrides = _overrides with { Command = await answers.EditAsync(_overrides.Command ?? Block.Command) ?? _overrides.Command };
                break;
            case "v" or "values":
                if (_overrides.Command is not null) call.Printer.PrintStatus("You edited this command, so new placeholder values affect only the shell variables that it uses.");
                await AskForValuesAsync([.. Block.Placeholders], "press Enter to keep the current value", keepsEmpty: false);
                break;
            case "t" or "target":
                await (Block.Shell == "sql" ? AskForDatabaseAsync() : AskForTargetAsync());
                break;
            case "o" or "options":
                _overrides = _overrides with
                {
                    Become = await AskOptionalAsync("User to run as on the hosts (leave empty for no change): ") ?? _overrides.Become,
                    Timeout = await AskOptionalAsync("Timeout, such as 10m (leave empty for no change): ") ?? _overrides.Timeout,
                };
                if (await AskOptionalAsync("Rollback command (leave empty for no change): ") is { } rollback)
                    _overrides = _overrides with { Rollback = rollback, NoRollback = null };
                break;
            case "reset":
                await client.ResetShellAsync();
                break;
            default:
                // The answer is not repeated, because a misplaced line of piped input could be a secret.
                throw new CliFailureException(
                    $"unknown answer for block {Block.Number}; enter r (run), e (edit), s (skip), q (quit) or ? (help)", ExitCodes.Usage);
        }
    }

    private async Task<List<string>> ListDatabasesAsync()
    {
        var environment = EnvironmentProfileSelector.GetEnvironment(client.Investigation.EnvironmentProfile);
        return [.. (await call.Client.Databases.GetAsync(new() { Environment = environment }, call.CancellationToken)).Items.Select(d => d.Name)];
    }

    private async Task AskForDatabaseAsync()
    {
        if (await ListDatabasesAsync() is not [_, ..] names)
            throw new CliFailureException($"this environment has no database. An admin can add one with {CliExecutable.Name} db add");
        if (await AskOptionalAsync($"Database for this and later SQL blocks ({string.Join(", ", names)}): ") is not { } name)
            return;
        client.Database = name;
        _overrides = _overrides with { IgnoresOwnTarget = true };
    }

    private async Task AskForTargetAsync()
    {
        call.Printer.PrintStatus("To set the target for this and later blocks, enter hosts (such as web-1 or role=web) or 'worker'. To use a cluster for this block only, enter 'cluster NAME'.");
        if (await AskOptionalAsync("Target (leave empty for no change): ") is not { } target) return;
        var words = target.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var cluster = words is ["cluster", var name] ? name : null;
        if (cluster is null) await client.SetHostsAsync(words is ["worker"] ? [] : words);
        client.IsSandboxChosen = words is ["worker"];
        _overrides = _overrides with { IgnoresOwnTarget = true, Cluster = cluster };
    }

    /// <param name="keepsEmpty">Whether an empty answer is saved, which leaves the placeholder as written from then on.</param>
    private async Task AskForValuesAsync(List<BlockPlaceholder> placeholders, string emptyHint, bool keepsEmpty)
    {
        foreach (var placeholder in placeholders)
        {
            var isSecret = placeholder.IsSecret;
            string?[] hints =
            [
                placeholder.Value is { Length: > 0 } current ? $"currently {current}" : null,
                placeholder.SetByBlock is { } setter ? $"normally set by block {setter}" : null,
                isSecret ? "secret, stored encrypted" : null, emptyHint,
            ];
            var label = placeholder.Text == "***" ? placeholder.Name : placeholder.Text;
            var value = await answers.AskAsync($"Value for {label} ({string.Join("; ", hints.OfType<string>())}): ", isSecret);
            if (value.Length > 0 || keepsEmpty) await client.SaveValuesAsync([(placeholder.Name, isSecret ? value : value.Trim())]);
        }
    }

    private async Task<string?> AskOptionalAsync(string prompt) => (await answers.AskAsync(prompt)).Trim() is { Length: > 0 } text ? text : null;

    private async Task ShowCommandAsync(bool isAfterSource)
    {
        printer.PrintCommand(Block, _overrides, isAfterSource);
        if (OpenPlaceholders.Count > 0 || NeedsDatabase) return;
        try
        {
            printer.PrintPreview(await client.PreviewAsync(Block, _overrides));
        }
        catch (CliFailureException error) when (error.Code is not null && error.Code != ApiError.InvestigationClosed)
        {
            printer.PrintProblem("Cannot run: " + error.Message);
        }
    }

    private async Task<BlockOutcome?> RunBlockAsync()
    {
        if (OpenPlaceholders is { Count: > 0 } open)
        {
            await AskForValuesAsync(open, "press Enter to leave the placeholder unchanged", keepsEmpty: true);
            await ShowCommandAsync(isAfterSource: false);
            return null;
        }

        if (NeedsTarget)
        {
            call.Printer.PrintStatus("The document names no target. In the worker's sandbox, a command sees no host's files, services or network.");
            await AskForTargetAsync();
            await ShowCommandAsync(isAfterSource: false);
            return null;
        }

        if (NeedsDatabase)
            await AskForDatabaseAsync();
        SessionView session;
        try
        {
            session = await client.StartAsync(Block, _overrides);
        }
        catch (CliFailureException error) when (error.Code == ApiError.RollbackRequired)
        {
            _overrides = await AskOptionalAsync("Rollback command (leave empty if there is none): ") is { } rollback
                ? _overrides with { Rollback = rollback, NoRollback = null }
                : _overrides with { NoRollback = await AskOptionalAsync("Reason why the change cannot be rolled back: ") };
            session = await client.StartAsync(Block, _overrides);
        }

        return await WatchAsync(session);
    }

    private async Task<BlockOutcome?> ResumeWatchingAsync()
    {
        var id = Block.SessionId ?? 0;
        call.Printer.PrintStatus($"This block is already in progress as run {id}.");
        return await WatchAsync(await call.Client.Executions[id].GetAsync(call.CancellationToken));
    }

    /// <summary>Streams the run's output. Returns null if the block failed and the user can choose again.</summary>
    private async Task<BlockOutcome?> WatchAsync(SessionView session)
    {
        if (Block.Shell == "sql")
        {
            var exitCode = await SqlRunWatcher.WatchAsync(call, session);
            await client.LoadAsync();
            return exitCode == ExitCodes.Ok ? new() : answers.IsInteractive ? null : new(ExitCode: exitCode);
        }

        var watched = new WatchedSession(session, 0);
        await using var view = new RemoteCommandView(call, watched, session);
        try
        {
            await new SessionEventWatcher(call, watched, view, stopWhenPaused: true).WatchAsync();
        }
        catch (OperationCanceledException) when (call.Context.CancellationToken.IsCancellationRequested)
        {
            call.Printer.PrintStatus(
                $"Stopped watching; run {watched.Id} is still active. To cancel it: {call.Context.CommandName} run cancel {watched.Id} --reason TEXT");
            return new(ExitCode: ExitCodes.StillRunning);
        }

        await view.CloseAsync();
        await client.LoadAsync();
        if (watched.State == "completed")
        {
            call.Printer.PrintStatus($"Block {Block.Number} succeeded (run {watched.Id}).");
            return new();
        }

        if (watched.Steps.Select(s => s.ExitCode).FirstOrDefault(c => c is > 0) is { } code && watched.HasEnded)
            call.Printer.PrintStatus($"Block {Block.Number} failed with exit code {code} (run {watched.Id}).");
        else
            watched.PrintSummary(call.Printer.PrintStatus);
        return answers.IsInteractive ? null : new(ExitCode: ExitCodes.FromSessionState(watched.State));
    }
}
