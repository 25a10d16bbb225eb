using Cavra.Actors.SystemTests.Hosts;

namespace Cavra.Actors.SystemTests.Databases;

[Collection(DatabaseInstallationFixture.Name)]
public sealed class DatabaseShellTests(DatabaseInstallationFixture fixture)
{
    private const string Prompt = "=>";

    [Fact]
    public async Task Transaction_TypedLineByLine_RunsAfterOneApproval_AndIsUndone()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/tmux"), "needs tmux");
        using var database = new DbaDatabase(fixture, null);
        await database.CreateAsync("CREATE TABLE jobs (id serial PRIMARY KEY, n int); INSERT INTO jobs (n) VALUES (10), (20)");
        await using var terminal = new TmuxTerminal { FirstPrompt = Prompt };
        await terminal.StartAsync(fixture.Installation, "false", "shell", database.Name, "-t", database.Name);
        (await terminal.EnterAsync(@"\timing", Prompt)).ShouldNotContain("cavra:");
        (await terminal.EnterAsync(@"\c other", Prompt)).ShouldContain("shell other");
        (await terminal.EnterAsync("SELECT last_value FROM jobs_id_seq;", Prompt)).ShouldContain("last_value\n2\n");
        await terminal.EnterAsync("BEGIN; UPDATE jobs SET n = 11", ">");
        await terminal.EnterAsync("WHERE id = 1;", ">");
        await terminal.EnterAsync("COMMIT;", "[1 queued]");

        foreach (var (command, before, after) in new[] { (":submit", "30", "31"), (":undo", "31", "30") })
        {
            var run = (await terminal.EnterAsync(command, "waiting for approval")).Split(' ')[^1];
            (await database.AdministerAsync("SELECT sum(n) FROM jobs")).ShouldBe(before);
            await fixture.RunAsync("approve", run);
            await terminal.WaitForAsync(Prompt);
            (await database.AdministerAsync("SELECT sum(n) FROM jobs")).ShouldBe(after);
        }
    }
}
