using System.Diagnostics;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Journal;

public sealed class StepJournalTests : IDisposable
{
    private static readonly SessionId Session = new(7);
    private static readonly AssignmentId Assignment = AssignmentId.ForSession(Session, 1);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-journal-").FullName;

    private string JournalPath => Path.Combine(_folder, "journal");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Open_AfterEachRecord_RestoresStepProgress()
    {
        var key = new StepKey(Assignment, 1, 1, false);
        JournalRecord[] records =
        [
            new IntentRecord(key, Session, "d"),
            new StartedRecord(key),
            new EndedRecord(key, CreateResultFrame(1)),
            new ReportedRecord(key),
        ];
        foreach (var (journalRecord, expected) in records.Zip(Enum.GetValues<StepProgress>()))
        {
            using (var journal = StepJournal.Open(_folder))
                await journal.AppendRecordAsync(journalRecord);
            using var reopened = StepJournal.Open(_folder);
            reopened.FindStep(key)!.Progress.ShouldBe(expected);
        }

        using var last = StepJournal.Open(_folder);
        last.FindStep(key)!.Result!.Stdout.ShouldBe("line\n\u2028\"\\");
        last.FindStep(new StepKey(Assignment, 1, 1, true)).ShouldBeNull();
    }

    [Fact]
    public async Task Open_DuringRollout_RestoresHostProgress()
    {
        var key = new StepKey(Assignment, 1, 1, false);
        using (var journal = StepJournal.Open(_folder))
        {
            await journal.AppendRecordAsync(new IntentRecord(key, Session, "d") { Hosts = ["web-1", "web-2", "web-3"] });
            await journal.AppendRecordAsync(new StartedRecord(key));
            foreach (var host in new[] { "web-1", "web-2" })
                await journal.AppendRecordAsync(new HostsRecord(key, [new HostProgress { Host = host, State = StepState.Running }]));
            var ended = new HostProgress { Host = "web-2", State = StepState.Succeeded, Outcome = StepOutcome.Succeeded, ExitCode = 0 };
            await journal.AppendRecordAsync(new HostsRecord(key, [ended]));
        }

        using var reopened = StepJournal.Open(_folder);
        var result = StepFrameFactory.CreateUnknownResult(reopened.FindStep(key)!);

        result.Hosts.Select(host => (host.Host, host.State, host.Outcome)).ShouldBe(
        [
            ("web-1", StepState.Running, null),
            ("web-2", StepState.Succeeded, StepOutcome.Succeeded),
            ("web-3", StepState.Failed, StepOutcome.NotRun),
        ]);
    }

    [Fact]
    public async Task IsReleased_EarlierRecordStillPending_IsTrueImmediately()
    {
        using var journal = StepJournal.Open(_folder);
        var key = new StepKey(Assignment, 1, 1, false);
        var earlier = journal.AppendRecordAsync(new IntentRecord(key, Session, "d"), isAwaited: false);
        var released = journal.AppendRecordAsync(new ReleasedRecord(Assignment), isAwaited: false);
        journal.IsReleased(Assignment).ShouldBeTrue();
        await Task.WhenAll(earlier, released);
        journal.IsReleased(Assignment).ShouldBeTrue();
        journal.FindStep(key).ShouldBeNull();
    }

    [Fact]
    public async Task Open_AfterTornWrite_KeepsCompleteRecords()
    {
        using (var journal = StepJournal.Open(_folder))
        {
            await journal.AppendRecordAsync(new IntentRecord(new StepKey(Assignment, 1, 1, false), Session, "d"));
            await journal.AppendRecordAsync(new StartedRecord(new StepKey(Assignment, 1, 1, false)));
        }

        var content = await File.ReadAllBytesAsync(JournalPath);
        var end = Array.LastIndexOf(content, (byte)'\n') + 1;
        var firstLineEnd = Array.IndexOf(content, (byte)'\n') + 1;
        for (var length = firstLineEnd; length < end; length += 7)
        {
            await File.WriteAllBytesAsync(JournalPath, content[..length]);
            using var journal = StepJournal.Open(_folder);
            journal.FindStep(new StepKey(Assignment, 1, 1, false))!.Progress.ShouldBe(StepProgress.Intended);
        }
    }

    [Fact]
    public async Task Open_DurableRecordCorrupted_Throws()
    {
        using (var journal = StepJournal.Open(_folder))
            foreach (var step in Enumerable.Range(1, 3))
                await journal.AppendRecordAsync(new IntentRecord(new StepKey(Assignment, step, 1, false), Session, "d"));
        var bytes = await File.ReadAllBytesAsync(JournalPath);
        bytes[40] ^= 1;
        await File.WriteAllBytesAsync(JournalPath, bytes);
        Should.Throw<StepJournalException>(() => StepJournal.Open(_folder)).Message.ShouldContain("line 1 of the journal is damaged");
    }

    [Fact]
    public void Open_FolderAlreadyInUse_Throws()
    {
        using var first = StepJournal.Open(_folder);
        Should.Throw<StepJournalException>(() => StepJournal.Open(_folder));
    }

    [Fact]
    public async Task AppendRecord_SizeLimitReached_RejectsStartsButAcceptsEnds()
    {
        var running = new StepKey(Assignment, 1, 1, false);
        using (var journal = StepJournal.Open(_folder, maximumBytes: 600 * 1024))
        {
            await journal.AppendRecordAsync(new IntentRecord(running, Session, "d"));
            await journal.AppendRecordAsync(new StartedRecord(running));
            await FillJournalAsync(journal);
            await Should.ThrowAsync<StepJournalException>(() => journal.AppendRecordAsync(new StartedRecord(new StepKey(Assignment, 2, 1, false))));
            await journal.AppendRecordAsync(new EndedRecord(running, CreateResultFrame(1)));
        }

        using var reopened = StepJournal.Open(_folder);
        reopened.FindStep(running)!.Progress.ShouldBe(StepProgress.Ended);
    }

    [Fact]
    public async Task AppendRecord_DiskFull_RejectsStartsButAcceptsEnds()
    {
        using var disk = TmpfsMount.TryMount(Path.Combine(_folder, "tiny"), "256k");
        Assert.SkipWhen(disk is null, "needs root: it mounts a small disk");
        var running = new StepKey(Assignment, 1, 1, false);
        using (var journal = StepJournal.Open(disk.Path))
        {
            await Should.ThrowAsync<StepJournalException>(() => journal.AppendRecordAsync(new StartedRecord(running)));
            disk.Resize("4m");
            await journal.AppendRecordAsync(new IntentRecord(running, Session, "d"));
            await journal.AppendRecordAsync(new StartedRecord(running));
            disk.FillCompletely();
            await FillJournalAsync(journal);
            await Should.ThrowAsync<StepJournalException>(() => journal.AppendRecordAsync(new StartedRecord(new StepKey(Assignment, 2, 1, false))));
            await journal.AppendRecordAsync(new EndedRecord(running, CreateResultFrame(1)));
        }

        using var reopened = StepJournal.Open(disk.Path);
        reopened.FindStep(running)!.Result!.Status.ShouldBe(StepOutcome.Succeeded);
    }

    [Fact]
    public async Task AppendRecord_ConcurrentWriters_PersistsAllRecords()
    {
        const int writers = 64;
        const int stepsPerWriter = 60;
        using (var journal = StepJournal.Open(_folder))
        {
            await Task.WhenAll(Enumerable.Range(1, writers).Select(async writer =>
            {
                for (var step = 1; step <= stepsPerWriter; step++)
                {
                    var key = new StepKey(AssignmentId.ForSession(new SessionId(writer), 1), step, 1, false);
                    _ = journal.AppendRecordAsync(new IntentRecord(key, new SessionId(writer), "d"));
                    await journal.AppendRecordAsync(new StartedRecord(key));
                    await journal.AppendRecordAsync(new EndedRecord(key, CreateResultFrame(step)));
                }
            })).WaitAsync(TimeSpan.FromSeconds(60));
        }

        using var reopened = StepJournal.Open(_folder);
        reopened.GetStepExecutions().Count(step => step.Progress == StepProgress.Ended).ShouldBe(writers * stepsPerWriter);
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Compaction_ManyReleasedAssignments_KeepsOnlyActiveRecords()
    {
        var live = new StepKey(Assignment, 1, 1, false);
        using (var journal = StepJournal.Open(_folder))
        {
            await journal.AppendRecordAsync(new AssignedRecord(CreateAssignFrame(Assignment)));
            await journal.AppendRecordAsync(new IntentRecord(live, Session, "d"));
            await journal.AppendRecordAsync(new StartedRecord(live));
            var largeResult = CreateResultFrame(1) with { Stdout = new string('x', 8000) };
            for (var session = 100; session < 2700; session++)
            {
                var key = new StepKey(AssignmentId.ForSession(new SessionId(session), 1), 1, 1, false);
                _ = journal.AppendRecordAsync(new AssignedRecord(CreateAssignFrame(key.Assignment)));
                _ = journal.AppendRecordAsync(new IntentRecord(key, new SessionId(session), "d"));
                _ = journal.AppendRecordAsync(new EndedRecord(key, largeResult));
                await journal.AppendRecordAsync(new ReleasedRecord(key.Assignment));
            }

            new FileInfo(JournalPath).Length.ShouldBeLessThan(17L * 1024 * 1024);
        }

        using var reopened = StepJournal.Open(_folder);
        reopened.FindStep(live)!.Progress.ShouldBe(StepProgress.Started);
        reopened.GetActiveAssignments().Select(frame => frame.AssignmentId).ShouldBe([Assignment]);
        reopened.IsReleased(AssignmentId.ForSession(new SessionId(150), 1)).ShouldBeTrue();
        reopened.GetStepExecutions().Length.ShouldBe(1);
    }

    private static async Task FillJournalAsync(StepJournal journal)
    {
        // Use up the last bytes too: append long records first, then the shortest ones.
        foreach (var ticketLength in new[] { 8000, 0 })
        {
            var isFull = false;
            for (var session = 1000; !isFull; session++)
                isFull = !await TryAppendAsync(
                    journal,
                    new AssignedRecord(
                        CreateAssignFrame(AssignmentId.ForSession(new SessionId(session), 1)) with { TicketId = new string('t', ticketLength) })
                );
        }

        while (await TryAppendAsync(journal, new StartedRecord(new StepKey(new AssignmentId("a"), 1, 1, false))))
        {
        }
    }

    private static async Task<bool> TryAppendAsync(StepJournal journal, JournalRecord record)
    {
        try
        {
            await journal.AppendRecordAsync(record).WaitAsync(TimeSpan.FromSeconds(30));
            return true;
        }
        catch (StepJournalException)
        {
            return false;
        }
    }

    private static StepResultFrame CreateResultFrame(int stepNumber) => new()
    {
        SessionId = Session,
        AssignmentId = Assignment,
        StepNumber = stepNumber,
        Attempt = 1,
        Status = StepOutcome.Succeeded,
        ExitCode = 0,
        Stdout = "line\n\u2028\"\\",
    };

    private static AssignFrame CreateAssignFrame(AssignmentId assignment) => new()
    {
        SessionId = Session,
        AssignmentId = assignment,
        Attempt = 1,
        TenantId = new TenantId("demo"),
        TicketId = "INC-1",
        EnvironmentProfile = EnvironmentProfile.DevFlex,
        WorkerRequirements = new WorkerRequirements(),
        SandboxProfile = "dev-flex",
    };

    private sealed class TmpfsMount : IDisposable
    {
        internal required string Path { get; init; }

        internal static TmpfsMount? TryMount(string path, string size)
        {
            if (Environment.UserName != "root")
                return null;
            Directory.CreateDirectory(path);
            return RunProgram("mount", "-t", "tmpfs", "-o", $"size={size}", "tmpfs", path) == 0 ? new TmpfsMount { Path = path } : null;
        }

        internal void Resize(string size) => RunProgram("mount", "-o", $"remount,size={size}", Path).ShouldBe(0);

        internal void FillCompletely()
        {
            var block = new byte[64 * 1024];
            using var file = File.Create(Path + "/filler");
            try
            {
                while (true)
                {
                    file.Write(block);
                    file.Flush();
                }
            }
            catch (IOException)
            {
                // Expected: the disk is now full.
            }
        }

        // A process that another test is starting holds copies of this process's descriptors for a moment, which keeps the disk busy.
        public void Dispose() => RunProgram("umount", "--lazy", Path).ShouldBe(0);

        private static int RunProgram(string program, params string[] arguments)
        {
            using var process = Process.Start(program, arguments);
            process.WaitForExit();
            return process.ExitCode;
        }
    }
}
