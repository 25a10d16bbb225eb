using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Databases;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Databases;

/// <summary>
/// Keeps the rows and messages that databases return. They are never part of a run's events or output, from which every other view is built,
/// so <see cref="ReadPageAsync"/> is the only way to see them.
/// </summary>
public sealed class SqlResultService(
    ISqlResultStore store, IApprovalReader approvals, SealedValueService values, IAuditLog audit, TimeProvider time)
{
    private readonly SavedObjectCipher _cipher = new(values, "sql-results");

    /// <summary>Returns the preview without a step number whose rows are the step's result until it runs, or null.</summary>
    internal static InspectionView? FindShownPreview(StepView step)
    {
        var isAhead = step is { State: StepState.Pending or StepState.AwaitingApproval or StepState.Approved } or { Reason: StepReason.Rejected };
        return isAhead && step.Inspection?.StepNumber == step.StepNumber ? step.Inspection : null;
    }

    /// <summary>Returns a page of the step's latest attempt or rollback, if the reader is allowed to see it. Every request is audited.</summary>
    /// <param name="databases">The current inventory. A server that only runs a worker has none, and only stores pages.</param>
    /// <param name="grant">The grant that approved the run, whose voters count as the run's approvers.</param>
    public async Task<EditResult<SqlResultPage>> ReadPageAsync(
        IRegistryDirectory<InventoryDatabase> databases, ChangeAuthor reader, SessionId run, StepView step, int page, bool isRollback,
        Grant? grant, CancellationToken cancellationToken)
    {
        if (step.Database is not { } database)
            return EditResult<SqlResultPage>.FromRefusal(ApiError.NoResult, $"Step {step.StepNumber} does not use a database.");
        var actor = reader.Actor;
        await databases.RefreshAsync(cancellationToken);
        var isAllowed = DatabaseAccessRules.CanSeeResults(actor, database, databases.GetItems(actor.Tenant).GetValueOrDefault(database.Name))
            || (grant is not null && !actor.IsProgram && grant.Votes.Any(vote => vote.By == actor.Subject))
            || (await approvals.ListBySessionAsync(actor.Tenant, run, cancellationToken)).Any(item => DatabaseAccessRules.IsApprover(actor, item));
        var entry = reader.CreateAuditEntry(time.GetUtcNow(), "sql_result.read", $"session:{run}", $"{database.Name}: step {step.StepNumber}, page {page}");
        await audit.WriteEntryAsync(isAllowed ? entry : entry with { Outcome = ApiError.DatabaseForbidden }, cancellationToken);
        if (!isAllowed)
            return EditResult<SqlResultPage>.FromRefusal(
                ApiError.DatabaseForbidden, $"Only the groups of the database {database.Name}, this run's approvers and auditors can see this result.");

        var id = new SavedObjectId(actor.Tenant, run, step.StepNumber, long.MaxValue);
        var start = SavedObject.GetPosition(FindShownPreview(step)?.Attempt ?? step.Attempt, 0);
        if (isRollback)
        {
            var last = Math.Max(SqlResultPage.RollbackOffset, (await store.FindPreviousAsync(id, cancellationToken))?.Position ?? 0);
            start = last - (last % SavedObject.PositionsPerAttempt);
        }

        return await LoadPageAsync(id with { Position = start + page }, cancellationToken);
    }

    /// <summary>Stores a page from the worker to which the run is assigned.</summary>
    internal async Task<Refusal?> SavePageAsync(WorkerId worker, SessionView view, SavedObjectRequest request)
    {
        var isRunning = view.Steps.FirstOrDefault(s => s.StepNumber == request.StepNumber) is { Database: not null } step
            && (request.Position > SqlResultPage.RollbackOffset
                ? view.State == SessionState.Rollback
                : view.State == SessionState.Executing && IsRunning(view, step, SavedObject.GetAttempt(request.Position)));
        if (!isRunning)
            return Refusal.Create(ApiError.StaleAssignment, $"This attempt of step {request.StepNumber} is not running on a database.");
        try
        {
            var id = new SavedObjectId(view.TenantId, view.SessionId, request.StepNumber, request.Position);
            return await store.TrySaveAsync(id, worker, await _cipher.EncryptAsync(id, request.Content)) ? null
                : Refusal.Create(ApiError.FilesFull, $"A run can store at most {SavedObject.MaxBytesPerRun >> 20} MiB of results.");
        }
        catch (Exception error) when (error is SealedValueException or SecretMemoryException)
        {
            return Refusal.Create(ApiError.CredentialError, error.Message);
        }
    }

    private static bool IsRunning(SessionView view, StepView step, long attempt) => UnnumberedPreview.IsAttempt(attempt)
        ? step.Inspection is { State: StepState.Running } preview && preview.Attempt == attempt
        : view.CurrentStep == step.StepNumber && step.Attempt == attempt;

    private async Task<EditResult<SqlResultPage>> LoadPageAsync(SavedObjectId id, CancellationToken cancellationToken)
    {
        var found = await store.FindPreviousAsync(id with { Position = id.Position + 1 }, cancellationToken);
        if (found?.Position != id.Position)
            return EditResult<SqlResultPage>.FromRefusal(
                ApiError.NoResult, $"Step {id.StepNumber} has no such result. It has not finished, it returned nothing, or the result has expired.");
        try
        {
            var page = JsonSerializer.Deserialize<SqlResultPage>((await _cipher.DecryptAsync(id, found)).Content, WireJson.Options);
            if (page is not { Tables.IsDefault: false })
                throw new JsonException();
            return new(page with { Tables = [.. page.Tables.Select(StoredRowChangeReader.AddRowChange)] });
        }
        catch (Exception error) when (error is SealedValueException or SecretMemoryException)
        {
            return EditResult<SqlResultPage>.FromRefusal(ApiError.CredentialError, error.Message);
        }
        catch (Exception error) when (error is AuthenticationTagMismatchException or JsonException)
        {
            return EditResult<SqlResultPage>.FromRefusal(ApiError.DigestMismatch, "The stored result is damaged.");
        }
    }
}
