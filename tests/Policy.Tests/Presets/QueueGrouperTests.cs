using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

public sealed class QueueGrouperTests
{
    [Theory]
    [InlineData(2, "touch a", "ls")]
    [InlineData(2, "touch a", "touch b", "tail -f a", "ls")]
    [InlineData(0, "touch a", "tail -f a")]
    [InlineData(0, "ls a", "ls b")]
    public void Group_HasTheLinesBeforeAFollowedLog_IfTheirOrderMatters(int count, params string[] lines) =>
        CountGroupedLines(Compile([.. lines.Select(OnBothHosts)])).ShouldBe(count);

    [Fact]
    public void LinesForDifferentHosts_KeepTheirOrder() =>
        CountGroupedLines(Compile([OnBothHosts("touch a"), new("touch b") { Hosts = ["web-1"] }, OnBothHosts("touch c")])).ShouldBe(0);

    [Fact]
    public void ChangesToSsh_ShareOneGuardOnEachHost()
    {
        var plan = Compile([OnBothHosts("sudo sed -i s/yes/no/ /etc/ssh/sshd_config"), OnBothHosts("sudo systemctl reload ssh")]);

        plan.Steps.Select(step => step.Guard?.Unit is var (first, last, _) ? $"{first}-{last}" : "none").ShouldBe(["1-2", "1-2", "3-4", "3-4"]);
    }

    private static int CountGroupedLines(SessionPlan plan) => plan.Steps.Count(step => step.QueueHost == "web-1");

    private static AdHocCommand OnBothHosts(string text) => new(text) { Hosts = ["web-1", "web-2"] };

    private static SessionPlan Compile(AdHocCommand[] lines)
    {
        var runbook = AdHocRunbookBuilder.BuildRunbook(lines[0] with { Then = [.. lines[1..]] }, out _)!;
        var request = TeamPlanFixture.CreateRequest(["{command: ls}"]) with { ApproveOnce = true };
        return TeamPlanFixture.Compile(request with { Runbook = runbook, IsHostByHost = true });
    }
}
