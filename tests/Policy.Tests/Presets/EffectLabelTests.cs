using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

public sealed class EffectLabelTests
{
    [Theory]
    [InlineData("sudo rsync -a --delete /srv/empty/ /srv/uploads/")]
    [InlineData("find /var/cache/app -mtime +7 -delete")]
    [InlineData("ls /srv/old | xargs rm -f")]
    [InlineData(": > /var/log/app.log")]
    [InlineData("sudo journalctl --vacuum-size=100M")]
    [InlineData("redis-cli DEL jobs")]
    [InlineData("psql -c 'ALTER TABLE orders DROP COLUMN note'")]
    [InlineData("docker compose down -v")]
    [InlineData("git -C /srv/app reset --hard origin/main")]
    public void KnownDeletion_WithoutARollback_DestroysData(string command)
    {
        Describe(command, "irreversible: true").ToLabel().ShouldBe("destroys data");
        Describe(command, "rollback: {command: [/opt/restore]}").ToLabel().ShouldBe("can be undone");
    }

    [Theory]
    [InlineData(Reversal.None, true, "destroys data, other steps can be undone")]
    [InlineData(Reversal.None, false, "no automatic undo, other steps can be undone")]
    [InlineData(Reversal.Unknown, false, "effect unknown, other steps can be undone")]
    [InlineData(Reversal.Partial, false, "can be undone in part")]
    [InlineData(Reversal.Command, false, "can be undone")]
    public void Request_WithAnotherStepThatCanBeUndone_DoesNotPromiseThatForAll(Reversal reversal, bool destroysData, string label)
    {
        var undoable = new StepEffect(EffectAction.Change, Reversal.Exact, PreviewCoverage.None, []);

        var labels = StepEffect.ListLabels([undoable, undoable with { Reversal = reversal, DestroysData = destroysData }]);

        string.Join(", ", labels).ShouldBe(label);
    }

    [Theory]
    [InlineData("pg_restore -l /srv/backup.dump > /tmp/list")]
    [InlineData("rsync -a --delay-updates /srv/new/ /srv/shop/")]
    [InlineData("rsync -an --delete /srv/new/ /srv/shop/")]
    [InlineData("/opt/migrate &> /tmp/migrate.log")]
    [InlineData("kill 4711; rm -f /run/app.pid")]
    [InlineData("psql -c 'DROP INDEX orders_note'")]
    [InlineData("docker compose down")]
    [InlineData("sudo update-ca-certificates")]
    public void OtherChange_WithoutARollback_HasNoAutomaticUndo(string command) =>
        Describe(command, "irreversible: true").ToLabel().ShouldBe("no automatic undo");

    private static StepEffect Describe(string command, string fields)
    {
        var request = TeamPlanFixture.CreateRequest([TeamPlanFixture.FormatScriptStep(command, $"hosts: web-1, {fields}")]);
        return StepEffectAnalyzer.Describe(PlanCompiler.Compile(request).Plan!.Steps[0], PreviewCoverage.None);
    }
}
