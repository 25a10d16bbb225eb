using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.ApiHost.Tests.Targets;

/// <summary>Previews, saves and restores a vendor's flag on the worker.</summary>
internal sealed class VendorChangeHandler(StepCommandRunner commands) : IChangeHandler
{
    /// <summary>With this token, the vendor answers with what a request would change.</summary>
    public const string PreviewToken = "dry-run";

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });
    private static readonly StepExecutionResult Success = new() { Outcome = StepOutcome.Succeeded, ExitCode = 0 };

    public static string FormatChange(string name, string before, string after) => $"update {name}\n- {before}\n+ {after}\n";

    public bool CanHandle(StepExecution step) => step.Planned?.Target?.Kind == VendorKind.KindName;

    public async Task<StepExecutionResult> PreviewAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        if (step.Planned!.Undo is { } undo)
            return await PreviewUndoAsync(invocation, undo, cancellationToken);
        var dryRun = step with
        {
            Credentials = [],
            SecretEnvironment = [],
            Writable = [],
            Network = step.Planned.WorkerTarget!.Endpoints,
            Environment = step.Environment.SetItem(VendorKind.TokenVariable, PreviewToken),
        };
        return await commands.RunAsync(invocation with { Step = dryRun }, cancellationToken);
    }

    public async Task<StepExecutionResult> ApplyAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        if (step.Planned!.Undo is { } undo)
            return await UndoAsync(invocation, undo, cancellationToken);
        if (step.SavedObjects is not { } saved)
            return await commands.RunAsync(invocation, cancellationToken);

        var flag = new Flag(step);
        var change = new FlagChange(flag.Name, await flag.ReadAsync(cancellationToken), null);
        var position = await saved.AddAsync(change, cancellationToken);
        var result = await commands.RunAsync(invocation, cancellationToken);
        await saved.ReplaceAsync(position, change with { After = await flag.ReadAsync(cancellationToken) }, cancellationToken);
        return result with { Findings = new() { HasSaved = true } };
    }

    public Task<StepExecutionResult> RestoreAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        AutomaticRollbackRunner.RunAsync(invocation, new Flag(invocation.Step), TimeProvider.System, cancellationToken);

    private static async Task<StepExecutionResult> PreviewUndoAsync(
        CommandInvocation invocation, PlannedUndo undo, CancellationToken cancellationToken)
    {
        await invocation.RecordStart();
        var flag = new Flag(invocation.Step);
        var current = await flag.ReadAsync(cancellationToken);
        var restored = current;
        foreach (var saved in invocation.Step.SavedObjects!.ForUndo(undo))
        {
            if (await saved.LoadPreviousAsync(long.MaxValue, cancellationToken) is { } record)
                restored = flag.Deserialize(record.Content).Before;
        }

        var result = Success with { Findings = new() { HasSaved = restored != current } };
        return await invocation.CompletePreviewAsync(result, FormatChange(flag.Name, current, restored));
    }

    private static async Task<StepExecutionResult> UndoAsync(CommandInvocation invocation, PlannedUndo undo, CancellationToken cancellationToken)
    {
        await invocation.RecordStart();

        // The approved preview has shown any later change that this overwrites.
        var flag = new Flag(invocation.Step) { Overwrites = true };
        foreach (var saved in invocation.Step.SavedObjects!.ForUndo(undo))
        {
            var restorer = new StepRestorer<FlagChange>(saved, flag, text => invocation.WriteOutputAsync(text), invocation.EnsureLease);
            if (await restorer.RestoreAllAsync(null, cancellationToken) is { } problem)
                return new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, Detail = problem };
        }

        return Success;
    }

    private sealed record FlagChange(string Path, string Before, string? After) : ISavedChange
    {
        public byte[] Serialize() => JsonSerializer.SerializeToUtf8Bytes(this);
    }

    private sealed class Flag(StepExecution step) : IChangeRestorer<FlagChange>
    {
        public string Name => step.Planned!.WorkerTarget!.Name;

        public bool Overwrites { get; init; }

        public string ObjectsName => "flags";

        private string Url => $"http://{step.Planned!.WorkerTarget!.Endpoints[0]}/{Name}";

        public FlagChange Deserialize(byte[] content) => JsonSerializer.Deserialize<FlagChange>(content)!;

        public async Task<string> ReadAsync(CancellationToken cancellationToken) =>
            (await Http.GetStringAsync(new Uri(Url), cancellationToken)).TrimEnd().Split(' ')[^1];

        public async Task<RestoreResult> RestoreAsync(
            ImmutableArray<FlagChange> changes, string? acceptedConflict, CancellationToken cancellationToken)
        {
            var current = await ReadAsync(cancellationToken);
            var before = changes[^1].Before;
            var difference = FormatChange(Name, current, before);
            if (!Overwrites && current != before && current != changes[0].After && difference != acceptedConflict)
                return new(false, $"{Name} has changed", difference);

            var token = step.SecretEnvironment.Single(variable => variable.Name == VendorKind.TokenVariable).Value;
            using var request = new HttpRequestMessage(HttpMethod.Put, $"{Url}/{before}");
            request.Headers.Authorization = new("Bearer", Encoding.UTF8.GetString(token.Span));
            using var response = await Http.SendAsync(request, cancellationToken);
            return response.IsSuccessStatusCode ? new(true, $"restored {Name}") : new(false, $"the vendor refused to restore {Name}");
        }
    }
}
