using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Sessions;

public sealed class SessionReaderTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private ISessionReader Reader => fixture.Storage.Sessions;

    [Fact]
    public async Task AllReads_SessionOfAnotherTenant_ReturnNothing()
    {
        var create = await AppendNewSessionAsync();
        var other = new Identity.TenantId("other");
        (await Reader.GetSessionHeadAsync(other, create.Session, default)).ShouldBeNull();
        (await Reader.ReadEventsAsync(other, create.Session, 0, 100, default)).ShouldBeEmpty();
        (await Reader.FindActiveSessionAsync(other, create.Row.Static!.TicketId, default)).ShouldBeNull();
        (await Reader.ListSessionsAsync(other, new(), default)).Items.ShouldBeEmpty();
        (await Reader.GetViewAtEventAsync(other, create.Session, 1, default)).ShouldBeNull();
    }

    [Fact]
    public async Task GetSessionHead_ExistingSession_ReturnsEnvelopeFields()
    {
        var create = await AppendNewSessionAsync();
        (await Reader.GetSessionHeadAsync(create.Tenant, create.Session, default))
            .ShouldBe(new(create.Session, create.Tenant, TargetEnvironment.Dev, "dev-flex", 2, false));
        (await Reader.FindActiveSessionAsync(create.Tenant, create.Row.Static!.TicketId, default)).ShouldBe(create.Session);
    }

    [Fact]
    public async Task ReadEvents_SinceAndLimit_ReturnsRangeInOrder()
    {
        var create = await AppendNewSessionAsync();
        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(create, 700));
        (await Reader.ReadEventsAsync(create.Tenant, create.Session, 3, 600, default))
            .Select(e => e.EventId)
            .ShouldBe(Enumerable.Range(4, 600).Select(n => (long)n));
        (await Reader.ReadEventsAsync(create.Tenant, create.Session, 701, 600, default)).Select(e => e.EventId).ShouldBe([702L]);
        (await Reader.ReadEventsAsync(create.Tenant, create.Session, 9999, 600, default)).ShouldBeEmpty();
    }

    [Fact]
    public async Task ReadEvents_LargeEvents_StopsNearFourMebibytes()
    {
        var create = await AppendNewSessionAsync();
        var chunk = CreateOutputEvent(0, 1, "stdout", new string('x', 32 << 10));
        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(create, [.. Enumerable.Repeat(chunk, 300)]));
        var events = await Reader.ReadEventsAsync(create.Tenant, create.Session, 0, 1000, default);
        events.Sum(e => (long)e.Payload.Length).ShouldBeInRange(4L << 20, (4L << 20) + (64 << 10));
        (await Reader.ReadEventsAsync(create.Tenant, create.Session, events[^1].EventId, 1000, default))[0].EventId.ShouldBe(events[^1].EventId + 1);
    }

    [Fact]
    public async Task ReadEvents_CustomByteLimit_EndsAtEventThatReachesLimit()
    {
        var create = await AppendNewSessionAsync();
        var chunk = CreateOutputEvent(0, 1, "stdout", new string('x', 32 << 10));
        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(create, [.. Enumerable.Repeat(chunk, 60)]));

        var events = await Reader.ReadEventsAsync(create.Tenant, create.Session, 0, 500, 256 << 10, default);

        events.Sum(e => (long)e.Payload.Length).ShouldBeInRange(256 << 10, (256 << 10) + (64 << 10));
        events.Select(e => e.EventId).ShouldBe(Enumerable.Range(1, events.Length).Select(n => (long)n));
    }

    [Fact]
    public async Task GetViewAtEvent_ExistingEvent_ReplaysUpToThatEvent()
    {
        await using var storage = await PostgresStorage.OpenAsync(
            fixture.Database.OwnerConnectionString,
            new(),
            h => CreateSampleView(h),
            TimeProvider.System,
            Microsoft.Extensions.Logging.Abstractions.NullLoggerFactory.Instance
        );
        var create = await AppendNewSessionAsync();
        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(create, 3));
        (await storage.Sessions.GetViewAtEventAsync(create.Tenant, create.Session, 4, default))!.LastEventSeq.ShouldBe(4);
        (await storage.Sessions.GetViewAtEventAsync(create.Tenant, create.Session, 6, default)).ShouldBeNull();
        (await storage.Sessions.GetViewAtEventAsync(create.Tenant, create.Session, 0, default)).ShouldBeNull();
    }

    [Fact]
    public async Task ListSessions_SeveralPages_ReturnsNewestFirstWithSteps()
    {
        var tenant = new Identity.TenantId("lister");
        var sessions = new List<SessionCommit>();
        for (var n = 0; n < 5; n++)
        {
            var create = CreateFirstCommit(NextSessionId(), tenant: tenant);
            await fixture.Storage.Journal.AppendCommitAsync(create);
            sessions.Insert(0, create);
        }
        await fixture.Storage.Journal.AppendCommitAsync(
            CreateNextCommit(sessions[1]) with
            {
                Steps =
                [
                    new StepRow
                    {
                        StepNumber = 2,
                        State = StepState.Failed,
                        Reason = StepReason.ExitCode,
                        Outcome = StepOutcome.Failed,
                        Attempt = 1,
                        ExitCode = 3,
                        CredentialsUsed = ["cred-a"],
                    },
                ],
            }
        );

        var first = await Reader.ListSessionsAsync(tenant, new() { Limit = 2 }, default);
        var second = await Reader.ListSessionsAsync(tenant, new() { Limit = 2, Cursor = first.NextCursor }, default);
        var third = await Reader.ListSessionsAsync(tenant, new() { Limit = 2, Cursor = second.NextCursor }, default);
        first.Items.Concat(second.Items).Concat(third.Items).Select(v => v.SessionId).ShouldBe(sessions.Select(s => s.Session));
        third.NextCursor.ShouldBeNull();
        var step = first.Items[1].Steps[1];
        (step.State, step.Reason, step.ExitCode, step.Name).ShouldBe((StepState.Failed, StepReason.ExitCode, 3, "Step 2"));
        step.CredentialsUsed.ShouldBe(["cred-a"]);
        first.Items[1].Steps.Length.ShouldBe(3);
    }

    [Fact]
    public async Task ListSessions_StepWithManyHosts_OmitsHosts()
    {
        var tenant = new Identity.TenantId("fleet");
        var hosts = Enumerable
            .Range(1, 1000)
            .Select(n => new PlannedHost
            {
                Name = $"web-{n}",
                Address = "192.0.2.1",
                User = "u",
                KeyCredential = "k",
                HostKeys = [],
            });
        var step = CreateSamplePlan().Steps[0] with { Hosts = [.. hosts], Targets = ["shop", .. Enumerable.Range(1, 1000).Select(n => $"host:web-{n}")] };
        var create = CreateFirstCommit(NextSessionId(), tenant: tenant);
        var plan = create.Plan! with { Digest = "plan-fleet", Steps = [step] };
        await fixture.Storage.Journal.AppendCommitAsync(create with
        {
            Plan = plan,
            Steps = [new StepRow { StepNumber = 1, State = StepState.Pending, Planned = step }],
            Row = create.Row with { Static = create.Row.Static! with { PlanDigest = plan.Digest } },
        });

        var listed = (await Reader.ListSessionsAsync(tenant, new(), default)).Items.ShouldHaveSingleItem();

        listed.Steps[0].Targets.ShouldBe(["shop"]);
        listed.Steps[0].Hosts.IsDefault.ShouldBeTrue();
    }

    [Fact]
    public async Task ReadStepOutput_HostFilter_ReturnsOnlyThatHost()
    {
        var create = await AppendNewSessionAsync();
        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(create, CreateHostOutput("web-1", "one\\n"), CreateHostOutput("web-2", "two\\n"), CreateHostOutput("web-1", "three\\n")));

        var slice = await Reader.ReadStepOutputAsync(create.Tenant, create.Session, 1, "all", 4, 100, default, "web-1");

        (Encoding.UTF8.GetString(slice.Bytes), slice.Total).ShouldBe(("three\n", 10));

        static StoredEvent CreateHostOutput(string host, string text)
        {
            var output = CreateOutputEvent(0, 1, "stdout", text);
            return output with { Payload = output.Payload[..^1] + $$""","host":"{{host}}"}""" };
        }
    }

    [Fact]
    public async Task ListSessions_EachFilter_ReturnsOnlyMatchingSessions()
    {
        var tenant = new Identity.TenantId("filterer");
        var queued = CreateFirstCommit(NextSessionId(), "INC-Q", tenant);
        var running = CreateFirstCommit(NextSessionId(), "INC-R", tenant);
        await fixture.Storage.Journal.AppendCommitAsync(queued);
        await fixture.Storage.Journal.AppendCommitAsync(running);
        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(running));
        async Task AssertFilterMatchesAsync(SessionFilter filter, params Identity.SessionId[] expected)
            => (await Reader.ListSessionsAsync(tenant, filter, default)).Items.Select(v => v.SessionId).ShouldBe(expected);
        await AssertFilterMatchesAsync(new() { State = SessionState.Executing }, running.Session);
        await AssertFilterMatchesAsync(new() { TicketId = "INC-Q" }, queued.Session);
        await AssertFilterMatchesAsync(new() { WorkerId = new("w1") }, running.Session);
        await AssertFilterMatchesAsync(new() { RequestedBy = "nobody" });
        await AssertFilterMatchesAsync(new() { Environment = TargetEnvironment.Prod });
        await AssertFilterMatchesAsync(
            new()
            {
                Since = queued.Row.Static!.CreatedAt,
                RequestedBy = "olga",
                Environment = TargetEnvironment.Dev,
            },
            running.Session,
            queued.Session
        );
        await AssertFilterMatchesAsync(new() { Since = queued.Row.Static.CreatedAt.AddSeconds(1) });
    }

    [Theory]
    [InlineData("not a cursor!")]
    [InlineData("AAAA")]
    [InlineData("")]
    public async Task ListSessions_InvalidCursor_ThrowsBadCursor(string cursor)
        => await Should.ThrowAsync<BadCursorException>(() => Reader.ListSessionsAsync(Tenant, new() { Cursor = cursor }, default));

    [Fact]
    public async Task ReadStepOutput_ByteRange_SpansChunksAndStreams()
    {
        var create = await AppendNewSessionAsync();
        await fixture.Storage.Journal.AppendCommitAsync(
            CreateNextCommit(
                create,
                CreateOutputEvent(0, 1, "stdout", "h\\u00e9llo "),
                CreateOutputEvent(0, 1, "stderr", "warn\\n"),
                CreateOutputEvent(0, 1, "stdout", "world\\u0000"),
                CreateOutputEvent(0, 2, "stdout", "two"),
                CreateOutputEvent(0, 1, "status", "output limit of 5 bytes reached")
            )
        );
        (await ReadOutputTextAsync(1, "stdout", 0, 100)).ShouldBe(("héllo world\0", 13));
        (await ReadOutputTextAsync(1, "stdout", 3, 6)).ShouldBe(("llo wo", 13));
        (await ReadOutputTextAsync(1, "stderr", 0, 100)).ShouldBe(("warn\n", 5));
        (await ReadOutputTextAsync(1, "all", 0, 100)).ShouldBe(("héllo warn\nworld\0", 18));
        (await ReadOutputTextAsync(1, "all", 100, 5)).ShouldBe(("", 18));
        (await ReadOutputTextAsync(3, "all", 0, 5)).ShouldBe(("", 0));

        var tails = await Reader.GetOutputTailsAsync(create.Tenant, create.Session, long.MaxValue, default);
        tails[1].ShouldBe(new("héllo world\0", "warn\n", 18, true));
        tails[2].ShouldBe(new("two", "", 3, false));

        async Task<(string, long)> ReadOutputTextAsync(int step, string stream, long offset, int limit)
        {
            var slice = await Reader.ReadStepOutputAsync(create.Tenant, create.Session, step, stream, offset, limit, default);
            return (Encoding.UTF8.GetString(slice.Bytes), slice.Total);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(600)]
    public async Task GetShortOutputTails_StepWasRetried_IncludesFirstAttemptHoweverOld(int eventsBetweenAttempts)
    {
        var create = await AppendNewSessionAsync();
        var commit = CreateNextCommit(create,
        [
            CreateStart(step: 2, attempt: 1), CreateOutputEvent(0, 2, "stdout", "first "),
            .. Enumerable.Repeat(CreateOutputEvent(0, 1, "stdout", "other"), eventsBetweenAttempts),
            CreateStart(step: 2, attempt: 2), CreateOutputEvent(0, 2, "stdout", "second"),
            CreateStart(step: 3, attempt: 1), CreateOutputEvent(0, 3, "stdout", "third"),
        ]);
        await fixture.Storage.Journal.AppendCommitAsync(commit);

        var tails = await Reader.GetShortOutputTailsAsync(create.Tenant, create.Session, [2, 3], commit.Events[^1].EventId, default);

        tails.Values.Select(t => t.StdoutTail).ShouldBe(["first second", "third"]);

        static StoredEvent CreateStart(int step, int attempt) =>
            CreateOutputEvent(0, step, "", "") with { EventType = EventTypes.StepStarted, Payload = $$"""{"attempt":{{attempt}}}""" };
    }

    [Fact]
    public async Task GetOutputTails_LongOutput_ReturnsLastEightKibibytes()
    {
        var create = await AppendNewSessionAsync();
        await fixture.Storage.Journal.AppendCommitAsync(
            CreateNextCommit(create, [.. Enumerable.Range(0, 50).Select(n => CreateOutputEvent(0, 1, "stdout", $"{n:00}" + new string('ä', 500)))])
        );
        var tail = (await Reader.GetOutputTailsAsync(create.Tenant, create.Session, long.MaxValue, default))[1];
        Encoding.UTF8.GetByteCount(tail.StdoutTail).ShouldBeInRange(8191, 8192);
        tail.StdoutTail.ShouldNotContain("\ufffd");
        tail.Bytes.ShouldBe(50 * 1002);
    }

    [Fact]
    public async Task A09_ReadEvents_ConcurrentWriters_ReturnsEveryEventInOrder()
    {
        var sessions = Enumerable.Range(0, 64).Select(_ => CreateFirstCommit(NextSessionId())).ToList();
        await Task.WhenAll(sessions.Select(s => fixture.Storage.Journal.AppendCommitAsync(s).AsTask()));
        var writers = sessions.Select(async last =>
        {
            for (var n = 0; n < 20; n++)
            {
                var next = CreateNextCommit(last, 3);
                (await fixture.Storage.Journal.AppendCommitAsync(next)).Outcome.ShouldBe(AppendOutcome.Committed);
                last = next;
            }
        }).ToList();
        var readers = sessions.Take(8).Select(async session =>
        {
            var seen = new List<long>();
            while (seen.Count < 62)
            {
                var since = seen.Count == 0 ? 0 : seen[^1];
                foreach (var stored in await Reader.ReadEventsAsync(session.Tenant, session.Session, since, 7, default)) seen.Add(stored.EventId);
            }
            seen.ShouldBe(Enumerable.Range(1, 62).Select(n => (long)n));
        }).ToList();
        await Task.WhenAll(writers.Concat(readers)).WaitAsync(TimeSpan.FromSeconds(60));
    }

    private async Task<SessionCommit> AppendNewSessionAsync()
    {
        var create = CreateFirstCommit(NextSessionId());
        (await fixture.Storage.Journal.AppendCommitAsync(create)).Outcome.ShouldBe(AppendOutcome.Committed);
        return create;
    }

    private static SessionView CreateSampleView(SessionHistory history) => new()
    {
        SessionId = history.Events[0].SessionId,
        TenantId = history.Tenant,
        TicketId = history.Static.TicketId,
        RunbookId = history.Static.RunbookId,
        RunbookVersion = 1,
        RunbookDigest = "",
        State = SessionState.Queued,
        ValidationMode = history.Static.ValidationMode,
        Environment = history.Static.Environment,
        EnvironmentProfile = history.Static.EnvironmentProfile,
        SandboxProfile = "",
        LastEventSeq = history.Events[^1].EventId,
        RequestedBy = "",
        CreatedAt = history.Static.CreatedAt,
        Steps = [],
    };
}
