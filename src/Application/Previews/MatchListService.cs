using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Approvals;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Previews;

/// <summary>Keeps the lists of what steps match on their hosts. Like SQL results, they are encrypted and are never part of a run's events.</summary>
public sealed class MatchListService(ISqlResultStore store, IApprovalReader approvals, SealedValueService values, IAuditLog audit, TimeProvider time)
{
    private const int MaxSampledHosts = 20;
    private static readonly Refusal Missing = Refusal.Create(ApiError.NoResult, "No such list was stored for this step, or it has expired.");
    private static readonly Refusal Damaged = Refusal.Create(ApiError.DigestMismatch, "The stored list is damaged.");
    private readonly SavedObjectCipher _cipher = new(values, "match-lists");

    /// <summary>Returns a page of one host's lists or, without a host, the samples of the first hosts.</summary>
    public async Task<EditResult<StepMatches>> ReadAsync(
        ChangeAuthor reader, SessionView run, StepView step, string? host, int page, CancellationToken cancellationToken)
    {
        var hosts = (from preview in ListPreviews(run, step)
                     from entry in preview.Hosts.Index()
                     where entry.Item.State != StepState.Skipped && (host is null || entry.Item.Host == host)
                     select (Preview: preview, entry.Index, Name: entry.Item.Host)).ToList();
        var privileged = hosts.Take(MaxSampledHosts).Select(entry => entry.Preview).Where(preview => preview.Probe!.IsPrivileged);
        // The newest list is the last to be approved.
        if (privileged.MaxBy(preview => preview.StartedAt) is { } newest && !await AuthorizeAsync(reader, run, newest, cancellationToken))
            return EditResult<StepMatches>.FromRefusal(
                ApiError.Forbidden, "This list was made as another user, so only approvers can see it before the approval.");
        var pages = new List<MatchPage>();
        foreach (var (preview, index, name) in hosts.Take(MaxSampledHosts))
        {
            var (found, refusal) = await LoadAsync(GetStepId(run, preview), MatchPage.GetChunkNumber(index, page), cancellationToken);
            if (refusal == Missing && page == 0)
                pages.Add(new(name, 0, [], ["no list was stored, or it has expired"]));
            else if (found is not null && MatchPage.Deserialize(found.Content) is { } stored)
                pages.Add(stored);
            else
                return new(null, refusal ?? Damaged);
        }

        var others = hosts.Skip(MaxSampledHosts).Select(entry => entry.Name);
        return pages.Count == 0 ? new(null, Missing) : new(new StepMatches([.. pages], [.. others]));
    }

    /// <summary>Returns the private diffs and scripts of a step's first hosts. The caller must authorize the reader.</summary>
    internal async Task<List<MatchPage>> LoadDiffsAsync(SavedObjectId step, int hostCount, CancellationToken cancellationToken)
    {
        var pages = new List<MatchPage>();
        for (var index = 0; index < hostCount; index++)
        {
            foreach (var first in new[] { MatchPage.FirstDiffChunk, MatchPage.FirstScriptChunk })
            {
                var (found, _) = await LoadAsync(step, first + index, cancellationToken);
                if (found is not null && MatchPage.Deserialize(found.Content) is { Diff.Length: > 0 } page)
                    pages.Add(page);
            }
        }

        return pages;
    }

    /// <summary>Serves the worker to which the run is assigned. A preview stores its lists, and its step loads them.</summary>
    internal async Task<(SavedObject? Found, Refusal? Refusal)> HandleWorkerRequestAsync(
        WorkerId worker, SessionView run, StepView preview, SavedObjectRequest request, CancellationToken cancellationToken)
    {
        var number = (int)(request.Position % SavedObject.PositionsPerAttempt);
        var storing = FindStoringStep(run);
        var current = storing ?? FindLoadingStep(run);
        var isLoading = request.Action == SavedObjectAction.LoadChunk;
        var storingStep = current?.Probe?.PreviewStep ?? current?.Inspection?.StepNumber ?? current?.StepNumber;
        var isCurrent = storingStep == preview.StepNumber && current!.Attempt == SavedObject.GetAttempt(request.Position);
        // A runbook's step has no inspection in its view, but repeats its list under an inspection's attempt before a stop.
        var isRecheck = run.State == SessionState.Executing && UnnumberedPreview.IsAttempt(SavedObject.GetAttempt(request.Position))
            && run.Steps.Any(step => step is { State: StepState.Approved, Inspection: null } && step.Probe?.PreviewStep == preview.StepNumber);
        if (isLoading && (isCurrent || isRecheck))
            return await LoadAsync(GetStepId(run, preview), number, cancellationToken);
        if (!isCurrent || storing is null)
            return (null, Refusal.Create(ApiError.StaleAssignment, $"This attempt of step {preview.StepNumber} is no longer running."));
        if (request.Content.Length > FileCopy.ChunkBytes)
            return (null, Refusal.Create(ApiError.FileTooLarge, "The page of the list is too large."));
        try
        {
            var id = CreateId(GetStepId(run, preview), number, storing.Attempt);
            var isSaved = await store.TrySaveAsync(id, worker, await _cipher.EncryptAsync(id, request.Content));
            return (null, isSaved ? null : Refusal.Create(ApiError.FilesFull, $"A run can store at most {SavedObject.MaxBytesPerRun >> 20} MiB."));
        }
        catch (Exception error) when (error is SealedValueException or SecretMemoryException)
        {
            return (null, Refusal.Create(ApiError.CredentialError, error.Message));
        }
    }

    /// <summary>An approval shows a queued line once, so its lists include those of the later hosts.</summary>
    private static IEnumerable<StepView> ListPreviews(SessionView run, StepView step)
    {
        var copies = step.LineStep is null ? [step] : run.Steps.Skip(step.StepNumber - 1).Where(other => other.LineStep == step.LineStep);
        return copies.Where(copy => copy.Probe is not null)
            .Select(copy => ToPreview(run.Steps[copy.Probe!.PreviewStep - 1]) with { Probe = copy.Probe })
            .Where(preview => preview.State == StepState.Succeeded);
    }

    /// <summary>Presents a step's own inspection as a preview step.</summary>
    private static StepView ToPreview(StepView step) => step.Inspection is { } inspection && inspection.StepNumber == step.StepNumber
        ? step with { State = inspection.State, Attempt = inspection.Attempt, StartedAt = inspection.StartedAt }
        : step;

    /// <summary>A step that repeats the work of its preview step before a stop does so under an inspection's attempt.</summary>
    private static StepView ToRecheck(StepView step) => step with { Attempt = step.Inspection!.Attempt };

    /// <summary>Returns the preview or inspection that is running, which alone can store lists.</summary>
    private static StepView? FindStoringStep(SessionView run)
    {
        if (run.State != SessionState.Executing)
            return null;
        var reporters = run.Steps.Where(step => step.ServesStep is not null || step.Inspection?.StepNumber == step.StepNumber);
        return reporters.Select(ToPreview).FirstOrDefault(step => step.State == StepState.Running);
    }

    private static StepView? FindLoadingStep(SessionView run)
    {
        if (run.State != SessionState.Executing)
            return null;
        return run.Steps.Where(step => step.Inspection is { State: StepState.Running }).Select(ToRecheck).FirstOrDefault()
            ?? run.Steps.FirstOrDefault(step => step.StepNumber == run.CurrentStep);
    }

    /// <summary>A retry can leave out hosts, so the attempts of one page are stored together, and the latest one counts.</summary>
    private static SavedObjectId CreateId(SavedObjectId step, long number, int attempt) =>
        step with { Position = (number * SavedObject.PositionsPerAttempt) + attempt };

    private static SavedObjectId GetStepId(SessionView run, StepView preview) => new(run.TenantId, run.SessionId, preview.StepNumber, 0);

    private async Task<(SavedObject? Found, Refusal? Refusal)> LoadAsync(SavedObjectId step, int number, CancellationToken cancellationToken)
    {
        var next = CreateId(step, number + 1, 0);
        if (await store.FindPreviousAsync(next, cancellationToken) is not { } found || found.Position / SavedObject.PositionsPerAttempt != number)
            return (null, Missing);
        try
        {
            return (await _cipher.DecryptAsync(next with { Position = found.Position }, found), null);
        }
        catch (Exception error) when (error is SealedValueException or SecretMemoryException)
        {
            return (null, Refusal.Create(ApiError.CredentialError, error.Message));
        }
        catch (AuthenticationTagMismatchException)
        {
            return (null, Damaged);
        }
    }

    private async Task<bool> AuthorizeAsync(ChangeAuthor reader, SessionView run, StepView preview, CancellationToken cancellationToken)
    {
        var owner = run.Steps.First(step => step.ServesStep is null && step.Probe?.PreviewStep == preview.StepNumber);
        var requests = await approvals.ListBySessionAsync(run.TenantId, run.SessionId, cancellationToken);
        var isAllowed = owner.State == StepState.Succeeded || requests
            .Where(request => request.StepNumbers.Contains(owner.StepNumber) && request.RequestedAt >= preview.StartedAt)
            .Any(request => request.State == ApprovalState.Approved || DatabaseAccessRules.IsApprover(reader.Actor, request));
        var entry = reader.CreateAuditEntry(time.GetUtcNow(), "matches.read", $"session:{run.SessionId}", $"step {owner.StepNumber}");
        await audit.WriteEntryAsync(isAllowed ? entry : entry with { Outcome = ApiError.Forbidden }, cancellationToken);
        return isAllowed;
    }
}
