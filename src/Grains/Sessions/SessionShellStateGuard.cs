using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Keeps a run's shell state readable in memory and encrypted in its commits.</summary>
/// <remarks>Every method throws <see cref="Cavra.Actors.Queries.StoreUnavailableException"/> if it needs a key and the database is unavailable.</remarks>
internal static class SessionShellStateGuard
{
    /// <summary>Returns the scope of the key that workers lease for a step's shell state or row hashes, or null if it has neither.</summary>
    public static string? GetKeyScope(Session session, PlannedStep step)
    {
        if (step is { CapturesRows: true } or { Database: { AllowPreviews: true, CanWrite: true } })
            return $"rows/{step.Undo?.Run ?? session.Id}";
        return step.Terminal is null ? null : step.Terminal.Scope ?? $"run/{session.Id}";
    }

    /// <summary>
    /// Decrypts the values that a worker recovered from its journal, and marks the values that this server cannot store as unavailable. The
    /// run then decides on exactly the state that it will load after a restart.
    /// </summary>
    public static async ValueTask<ImmutableArray<SessionFrame>> PrepareFramesAsync(
        this ShellStateProtector protector, Session session, ImmutableArray<SessionFrame> frames)
    {
        for (var index = 0; index < frames.Length; index++)
        {
            if (frames[index] is not StepResultFrame { ShellChanges.IsDefaultOrEmpty: false } result
                || session.Plan.Steps.ElementAtOrDefault(result.StepNumber - 1) is not { } step || GetKeyScope(session, step) is not { } scope)
                continue;
            using var cipher = await protector.GetCipherAsync(session.Tenant, scope);
            var changes = cipher.Decrypt(result.ShellChanges);
            frames = frames.SetItem(index, result with { ShellChanges = cipher.HasKey ? changes : cipher.Encrypt(changes, step.Command) });
        }

        return frames;
    }

    /// <summary>Returns a turn's events as they must be stored, and the plan too if the turn creates the run.</summary>
    public static async ValueTask<(IReadOnlyList<SessionEvent> Events, SessionPlan Plan)> EncryptCommitAsync(
        this ShellStateProtector protector, Session after, IReadOnlyList<SessionEvent> events, bool isNew)
    {
        var hasInitialState = isNew && ShellStateProtector.HasInitialState(after.Plan);
        if (!hasInitialState && !events.Any(e => e is RunEnded { ShellChanges.IsDefaultOrEmpty: false }))
            return (events, after.Plan);
        using var cipher = await protector.GetCipherAsync(after.Tenant);
        return (
            [.. events.Select(e => e is RunEnded { Step: { } number } ended
                ? ended with { ShellChanges = cipher.Encrypt(ended.ShellChanges, after.Plan.Steps[number - 1].Command) }
                : e)],
            hasInitialState && cipher.HasKey ? ShellStateProtector.MapInitialState(after.Plan, v => cipher.Encrypt(v)) : after.Plan);
    }
}
