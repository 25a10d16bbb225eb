using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Sessions;

/// <summary>Tests that the verifier locates changes made to the history with the database owner's privileges.</summary>
public sealed class StoredChainVerificationTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    [Fact]
    public async Task FindChainBreak_UnmodifiedHistory_ReturnsNull() =>
        (await fixture.Storage.ChainVerifier.FindChainBreakAsync(await AppendSampleSessionAsync())).ShouldBeNull();

    [Theory]
    [InlineData("UPDATE execution_events SET payload = '{\"note\":\"other\"}' WHERE session_id = {0} AND event_id = 4", 4)]
    [InlineData("UPDATE execution_events SET actor = 'mallory' WHERE session_id = {0} AND event_id = 2", 2)]
    [InlineData("UPDATE execution_events SET created_at = created_at + interval '1 ms' WHERE session_id = {0} AND event_id = 1", 1)]
    [InlineData("UPDATE execution_events SET hash = sha256('x') WHERE session_id = {0} AND event_id = 3", 3)]
    [InlineData("DELETE FROM execution_events WHERE session_id = {0} AND event_id = 3", 3)]
    [InlineData("DELETE FROM execution_events WHERE session_id = {0} AND event_id = 5", 5)]
    [InlineData(
        "UPDATE execution_events SET event_id = CASE event_id WHEN 2 THEN -3 ELSE -2 END WHERE session_id = {0} AND event_id IN (2, 3); UPDATE execution_events SET event_id = -event_id WHERE session_id = {0} AND event_id < 0",
        2
    )]
    [InlineData(
        "INSERT INTO execution_events SELECT session_id, 0, tenant_id, step_number, event_type, payload, actor, worker_id, trace_id, created_at, hash FROM execution_events WHERE session_id = {0} AND event_id = 1",
        1
    )]
    [InlineData("UPDATE execution_sessions SET head_hash = sha256('x') WHERE session_id = {0}", 6)]
    public async Task F06_FindChainBreak_TamperedHistory_ReturnsEventId(string tampering, long expected)
    {
        var session = await AppendSampleSessionAsync();
        await fixture.QueryScalarAsync(tampering.Replace("{0}", session.ToString(), StringComparison.Ordinal));
        var chainBreak = await fixture.Storage.ChainVerifier.FindChainBreakAsync(session);
        // A truncated history is detected against the head hash and reported at the event that should follow the last stored one.
        (chainBreak?.EventId).ShouldBe(expected, chainBreak?.Reason);
    }

    private async Task<Identity.SessionId> AppendSampleSessionAsync()
    {
        var create = CreateFirstCommit(NextSessionId());
        await fixture.Storage.Journal.AppendCommitAsync(create);
        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(create, 3));
        return create.Session;
    }
}
