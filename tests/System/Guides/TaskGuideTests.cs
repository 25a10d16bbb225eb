using Cavra.Actors.SystemTests.Hosts;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Guides;

/// <summary>Types the task guides into a terminal, in prod under the <c>team</c> preset, and compares the output with the pages.</summary>
public sealed class TaskGuideTests(NginxHostFixture site) : IClassFixture<NginxHostFixture>
{
    [Fact]
    public async Task TaskGuides_TypedInOrder_PrintWhatThePagesShow()
    {
        Assert.SkipWhen(NginxHostFixture.SkipReason is not null, NginxHostFixture.SkipReason ?? "");
        var scripts = Path.Combine(WorkingCopy.Root, "tests/System/Guides/Tasks");
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        await site.RunOnWebAsync(await File.ReadAllTextAsync(Path.Combine(scripts, "shop.sh")));
        await site.RunCliAsync("demo", "db", "--env", "prod");
        try
        {
            // Each page has its own process, and so its own timeout.
            foreach (var page in "investigations files databases rollback approvals schedules".Split())
                await SetupProgramRunner.RunAsync(scripts, "python3", "-B", "follow.py", cli, site.Installation.Data.Root, page);
        }
        finally
        {
            await site.RunCliAsync("demo", "db", "--remove");
        }

        (await site.RunOnWebAsync("cat /etc/nginx/conf.d/shop.conf")).ShouldMatch("(?s)20m.*8000.*90s");
        (await site.RunOnWebAsync("ls /srv/shop")).Split('\n').ShouldBe(["1.4", "1.6", "current"]);
        (await site.RunOnWebAsync("tar -tf /var/backups/shop-*.tar.gz")).ShouldContain("shop/1.4/robots.txt");
        (await site.RunOnWebAsync("cat /etc/cron.d/shop")).ShouldStartWith("#");
    }
}
