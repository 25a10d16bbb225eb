using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Sessions;

/// <summary>Verifies that a stored overview is never returned when it is outdated, and that retention deletes it.</summary>
public sealed class SessionOverviewStoreTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private const string Build = "build-1";
    private const long LastEvent = 2;

    private ISessionOverviewStore Store => fixture.Storage.SessionOverviews;

    [Fact]
    public async Task FindSession_SessionHasNewerEvents_ReturnsNoOverviewUntilItIsSavedAgain()
    {
        var session = await CreateSessionWithOverviewAsync();

        await UpdateSessionAsync(session, "last_event_seq = last_event_seq + 1");

        (await FindOverviewAsync(session)).ShouldBeNull();
        await Store.SaveOverviewAsync(session, LastEvent + 1, Build, [2]);
        await Store.SaveOverviewAsync(session, LastEvent, Build, [3]);
        (await FindOverviewAsync(session)).ShouldBe([2], "a late save of an older state must be ignored");
    }

    [Fact]
    public async Task FindSession_OverviewOfAnotherBuild_ReturnsNoOverviewUntilItIsSavedAgain()
    {
        var session = await CreateSessionWithOverviewAsync();

        (await FindOverviewAsync(session, "build-2")).ShouldBeNull();
        await Store.SaveOverviewAsync(session, LastEvent, "build-2", [2]);
        (await FindOverviewAsync(session, "build-2")).ShouldBe([2]);
    }

    [Fact]
    public async Task Retention_RemovesEvents_DeletesOverviewAndRefusesNewOne()
    {
        var session = await CreateSessionWithOverviewAsync();

        await UpdateSessionAsync(session, "retention_stage = 'removing_events'");
        await Store.SaveOverviewAsync(session, LastEvent, Build, [2]);

        (await Store.FindSessionAsync(session, Build)).ShouldBeNull();
        (await fixture.QueryScalarAsync($"SELECT count(*) FROM session_overviews WHERE session_id = {session.Value}")).ShouldBe(0L);
    }

    private async Task<SessionId> CreateSessionWithOverviewAsync()
    {
        var session = NextSessionId();
        await fixture.Storage.Journal.AppendCommitAsync(CreateFirstCommit(session, events: (int)LastEvent));
        await Store.SaveOverviewAsync(session, LastEvent, Build, [1]);
        (await FindOverviewAsync(session)).ShouldBe([1]);
        return session;
    }

    private async Task<byte[]?> FindOverviewAsync(SessionId session, string build = Build) =>
        (await Store.FindSessionAsync(session, build)).ShouldNotBeNull().Overview;

    private async Task UpdateSessionAsync(SessionId session, string assignment) =>
        await fixture.QueryScalarAsync($"UPDATE execution_sessions SET {assignment} WHERE session_id = {session.Value}");
}
