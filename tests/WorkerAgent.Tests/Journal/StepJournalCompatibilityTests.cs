using Cavra.Actors.Testing.Documents;
using Cavra.Actors.WorkerAgent.Journal;

namespace Cavra.Actors.WorkerAgent.Tests.Journal;

/// <summary>Opens the journals that killed workers of released versions left on disk.</summary>
public sealed class StepJournalCompatibilityTests
{
    [Fact]
    public void F04_Open_JournalOfEveryRelease_RestoresAssignmentsAndSteps()
    {
        foreach (var format in StoredFormats.AllFolders)
        {
            var folder = Directory.CreateTempSubdirectory("cavra-journal-").FullName;
            File.Copy(Path.Combine(format, "journal"), Path.Combine(folder, "journal"));
            using (var journal = StepJournal.Open(folder))
            {
                journal.GetActiveAssignments().Select(a => a.SessionId.Value).ShouldBe([2, 3], ignoreOrder: true, format);
                journal.GetActiveAssignments().ShouldAllBe(a => !journal.FindPlanSteps(a.PlanDigest!)!.Value.IsDefaultOrEmpty);
                journal.GetStepExecutions().Where(s => s.Progress == StepProgress.Started).Select(s => s.Session.Value).ShouldBe([3], format);
            }

            Directory.Delete(folder, recursive: true);
        }
    }
}
