using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests that the prompt means what bash means.</summary>
public sealed partial class ShellSystemTests
{
    [Fact]
    public Task TutorialSessions_EndAsInBash_OrAreRefusedFirst() => new BashComparison(_site).CompareAsync("web-1", "$", quickCount: 2);

    [Theory]
    [InlineData("web-1")]
    [NightlyData("signed")]
    public async Task Source_ReachesLaterCommandsButNoRead_AndStaysSecret(string host)
    {
        await CreateJobAsync("""
            printf 'export TARGET=hidden-value PATH=$PWD:$PATH\nhelper() { :; }\n' >settings
            printf '#!/bin/sh\necho "$1 $TARGET" | tee -a /srv/job/seen\n' | tee migrate >ls; chmod +x migrate ls
            """);
        await using var terminal = await OpenAsync(host: host);
        var prompt = new PromptDriver(terminal, _site.Client);

        var first = await prompt.PasteAsync("cd /srv/job", "source settings && migrate zero", "migrate one", ":submit");
        (await prompt.PasteAsync("export RAILS_ENV=production", "ls")).ShouldNotContain("queued");
        await prompt.PasteAsync("migrate two", ":submit");
        (await prompt.PasteAsync("helper", "touch late", ":submit")).ShouldContain("discarded");

        first.ShouldMention("not kept ... function helper");
        first.ShouldContain("(1 of approver)");
        prompt.Requests.ShouldBe(2);
        terminal.Screen.ShouldNotContain("hidden-value");
        (await _site.RunOnWebAsync("cat /srv/job/seen")).ShouldBe("zero hidden-value\none hidden-value\ntwo hidden-value");
    }

    [Theory]
    [InlineData("rmdir absent", "c", "after before", 1)]
    [InlineData("rmdir absent", "s", "before", 1)]
    [InlineData("test -e absent", "u", "", 1)]
    [NightlyData("cd absent", "c", "after before", 2)]
    [NightlyData("cd absent || exit 1", "c", "before", 1)]
    [NightlyData("test -e absent\nif [ $? -ne 0 ]; then touch tested; fi", "s", "after before tested", 1)]
    public async Task QueuedLine_Fails_ItsAuthorDecides(string line, string answer, string files, int requests)
    {
        await CreateJobAsync("true");
        await using var terminal = await OpenAsync();
        var prompt = new PromptDriver(terminal, _site.Client) { Answer = answer };

        await prompt.PasteAsync("cd /srv/job", "touch before", line, "touch after", ":submit");

        (await _site.RunOnWebAsync("ls /srv/job | xargs")).ShouldBe(files);
        prompt.Requests.ShouldBe(requests);
    }

    [Theory]
    [InlineData("web-1")]
    [NightlyData("signed")]
    public async Task OtherUser_WorksInAPrivateDirectory_AndOutputStaysInOrder(string host)
    {
        await CreateJobAsync("true");
        await _site.RunOnWebAsync("mkdir -m 700 /srv/job/private; echo kept >/srv/job/private/first");
        await using var terminal = await OpenAsync(host: host);

        var screen = await new PromptDriver(terminal, _site.Client)
            .PasteAsync("sudo -i", "cd /srv/job/private", "cp first second", "stat --printf kept second", "touch third && ls third", ":submit");

        (await _site.RunOnWebAsync("ls /srv/job/private | xargs")).ShouldBe("first second third");
        screen.ShouldMatch(@"kept\s+\+ touch third");
    }

    [Fact]
    public async Task CertificateHost_IsInspectedBeforeTheApproval()
    {
        await CreateJobAsync("echo old >app.conf");
        await using var terminal = await OpenAsync(host: "signed");

        var screen = await new PromptDriver(terminal, _site.Client).PasteAsync("sed -i s/old/new/ /srv/job/app.conf", ":submit");

        screen.ShouldMatch(@"(?s)\+new.*waiting for approval");
        (await _site.RunOnWebAsync("cat /srv/job/app.conf")).ShouldBe("new");
    }

    [Fact]
    public async Task ConfigurationTest_SeesTheQueuedEdit_AndRollsItBack()
    {
        var original = await _site.RunOnWebAsync("cat /etc/nginx/nginx.conf");
        await using var terminal = await OpenAsync();

        var screen = await new PromptDriver(terminal, _site.Client)
            .PasteAsync("sudo sed -i '1i mistake;' /etc/nginx/nginx.conf", "sudo nginx -t", "sudo systemctl restart nginx", ":submit");

        screen.ShouldContain("unknown directive");
        screen.ShouldEndWith("[3 queued]$");
        (await _site.RunOnWebAsync("cat /etc/nginx/nginx.conf")).ShouldBe(original);
    }

    [Fact]
    public async Task Paste_EndsAtARefusalAFailedCdOrAFailureAfterSetE()
    {
        await using var terminal = await OpenAsync();
        var prompt = new PromptDriver(terminal, _site.Client);

        foreach (var start in new[] { "cd absent", "systemclt restart nginx", "alias l=ls", "echo !ls", "set -e\ntest -e absent" })
            (await prompt.PasteAsync(start, "touch unwanted")).ShouldEndWith("discarded\n" + Idle);
    }

    [Fact]
    public async Task Tab_CompletesAPath_AndWatchRepeatsARead()
    {
        await CreateJobAsync("echo first >'two words'");
        await using var terminal = await OpenAsync();
        var poller = new Poller(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(100));

        await terminal.SendKeysAsync("cat /srv/job/t", "Tab");
        await WaitForTextAsync(@"/srv/job/two\ words");
        await terminal.SendKeysAsync("C-u", "watch -n 1 'cat /srv/job/*'", "Enter");
        await WaitForTextAsync("first");
        await _site.RunOnWebAsync("echo second >'/srv/job/two words'");
        await WaitForTextAsync("second");
        await terminal.SendKeysAsync("q");
        await WaitForTextAsync(Idle);

        Task WaitForTextAsync(string text) =>
            poller.UntilAsync(async () => (await terminal.ReadScreenAsync()).Contains(text, StringComparison.Ordinal));
    }

    private Task<string> CreateJobAsync(string script) =>
        _site.RunOnWebAsync($"rm -rf /srv/job; mkdir -p /srv/job; cd /srv/job; {script}; chown -R deploy .");

    private sealed class BashComparison(NginxHostFixture site) : PromptComparison(site.Installation, site.Client, "bash.txt")
    {
        private readonly string _reset = File.ReadAllText(Path.Combine(WorkingCopy.Root, "tests/System/Hosts/Forms/reset.sh"));

        protected override string[] Opening => ["cd ~/w"];

        // The host has no pseudo-terminals, so bash is told to be interactive.
        protected override string[] GetRealCommand() => ["ssh", "-F", site.Hosts.SshConfigPath, "web-1", "bash -li"];

        protected override async Task<string> ReadAndResetAsync() => (await site.Hosts.RunCommandAsync("web-1", _reset)).Output;
    }
}
