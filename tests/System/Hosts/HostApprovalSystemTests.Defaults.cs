namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests the preview and the undo of a runbook's step that asks for neither.</summary>
public sealed partial class HostApprovalSystemTests
{
    [Fact]
    public async Task YamlEdit_IsHeldToItsDiff_AndCanBeUndone()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/plain; echo mode=old >/srv/plain/a.conf; chown -R deploy /srv/plain");
        var run = await Site.StartAsync("hosts: signed\nsteps: [{command: sed -i s/old/new/ /srv/plain/a.conf}]");
        await Site.WaitForAsync(run, "waiting_for_approval");
        var review = await Site.RunCliAsync("approvals", $"{run}");
        review.ShouldContain("can be undone");
        review.ShouldContain("+mode=new");
        review.ShouldNotContain("Estimate");
        review.ShouldNotContain("rollback auto");
        await Site.RunOnWebAsync("echo other=old >>/srv/plain/a.conf");

        await Site.ApproveAsync(run, "paused");

        (await Site.RunOnWebAsync("cat /srv/plain/a.conf")).ShouldBe("mode=old\nother=old");
        await Site.RunCliAsync("run", "retry", $"{run}", "--reason", "test");
        await Site.ApproveAsync(run, "completed");
        (await Site.RunOnWebAsync("cat /srv/plain/a.conf")).ShouldBe("mode=new\nother=new");
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        (await Site.RunOnWebAsync("cat /srv/plain/a.conf")).ShouldBe("mode=old\nother=old");
    }

    [Fact]
    public async Task YamlWildcards_FilesArriveAfterTheRequest_OnlyTheListedOnesChange_AndAFailureStillPauses()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/late/tmp /srv/late/keys; cd /srv/late; touch tmp/old.tmp keys/old.key");
        var run = await Site.StartAsync("""
            hosts: web-1
            become: root
            steps:
              - command: rm /srv/late/tmp/*.tmp
              - command: chmod 600 /srv/late/keys/*.key
              - command: test -e /srv/late/missing
            """);
        await Site.WaitForAsync(run, "waiting_for_approval");
        (await Site.RunCliAsync("run", "logs", $"{run}")).ShouldContain("irreversible: true");
        await Site.RunOnWebAsync("cd /srv/late; touch tmp/new.tmp keys/new.key");

        await Site.ApproveAsync(run, "paused");

        const string ListFiles = "cd /srv/late; ls tmp; find keys -perm 600";
        (await Site.RunOnWebAsync(ListFiles)).ShouldBe("new.tmp\nkeys/old.key");
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        (await Site.RunOnWebAsync(ListFiles)).ShouldBe("new.tmp\nold.tmp");
    }

    [Fact]
    public async Task MarkdownBlocks_AfterADirectoryChange_AreHeldToTheirPreviews_WithOneApproval()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/page; cd /srv/page; echo mode=old >a.conf; touch old.tmp; chown -R deploy .");
        var run = await StartPageAsync("APP=page\ncd /srv/$APP", "sed -i s/old/$APP/ a.conf", "rm *.tmp", "cp a.conf b.conf");
        await Site.WaitForAsync(run, "waiting_for_approval");
        var review = await Site.RunCliAsync("approvals", $"{run}");
        TestContext.Current.TestOutputHelper!.WriteLine(review);
        review.ShouldContain("+mode=page");
        review.ShouldContain("/srv/page/old.tmp");
        review.ShouldNotContain("estimate");

        await Site.RunOnWebAsync("install -o deploy -m 644 /dev/null /srv/page/late.tmp");
        await Site.ApproveAsync(run, "completed");

        (await Site.RunOnWebAsync("ls /srv/page")).ShouldBe("a.conf\nb.conf\nlate.tmp");
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        (await Site.RunOnWebAsync("ls /srv/page; cat /srv/page/a.conf")).ShouldBe("a.conf\nlate.tmp\nold.tmp\nmode=old");
    }

    [Fact]
    public async Task MarkdownBlocks_WithParentsOfALinkedDirectory_AreHeldToThePhysicalFiles_AndCanBeUndone()
    {
        const string List = "cd /srv/linked; find . -name '*.tmp' | sort; cat shared/app.conf real/shared/app.conf";
        await Site.RunOnWebAsync("""
            mkdir -p /srv/linked; cd /srv/linked; mkdir -p real/conf real/shared real/tmp shared tmp; ln -s real/conf conf
            echo port=80 | tee shared/app.conf real/shared/app.conf; touch tmp/other.tmp real/tmp/old.tmp; chown -Rh deploy .
            """);
        var run = await StartPageAsync("cd /srv/linked/conf", "sed -i s/port=80/port=87/ ../shared/app.conf", "rm -f -- ../tmp/*.tmp");
        await Site.WaitForAsync(run, "waiting_for_approval");
        var review = await Site.RunCliAsync("approvals", $"{run}");
        TestContext.Current.TestOutputHelper!.WriteLine(review);
        review.ReplaceLineEndings(" ").ShouldMention("only these ... old.tmp ... /srv/linked/real/shared/app.conf ... +port=87");
        review.ShouldNotContain("estimate");
        review.ShouldNotContain("gate.later");

        await Site.RunOnWebAsync("install -o deploy -m 644 /dev/null /srv/linked/real/tmp/late.tmp");
        await Site.ApproveAsync(run, "completed");

        (await Site.RunOnWebAsync(List)).ShouldBe("./real/tmp/late.tmp\n./tmp/other.tmp\nport=80\nport=87");
        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        (await Site.RunOnWebAsync(List)).ShouldBe("./real/tmp/late.tmp\n./real/tmp/old.tmp\n./tmp/other.tmp\nport=80\nport=80");
    }

    [Fact]
    public async Task FirstRequest_NamesTheStepThatAsksAgain_AndTheCauseOfAnEstimate()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/later; touch /srv/later/old.tmp; chown -R deploy /srv/later");
        var run = await StartPageAsync("touch /srv/later/new.tmp", "rm /srv/later/*.tmp", "cd \"$(ls -d /srv/late?)\"", "touch done");
        await Site.WaitForAsync(run, "waiting_for_approval");

        var review = await Site.RunCliAsync("approvals", $"{run}");

        TestContext.Current.TestOutputHelper!.WriteLine(review);
        review.ShouldContain("asks again before step 4");
        review.ShouldContain("`Clean up` runs first");
        await Site.RunCliAsync("run", "cancel", $"{run}", "--reason", "test");
    }

    [Fact]
    public async Task RequiredRollback_HostCannotSave_IsRefusedBeforeTheApproval()
    {
        const string Deletion = "{command: rm /srv/needed/a.dump, rollback: auto}";
        await Site.RunOnWebAsync("mkdir -p /srv/needed; truncate -s 65M /srv/needed/a.dump");

        var refused = await Site.StartAsync($"hosts: web-1\nbecome: root\nsteps: [{{command: touch /srv/needed/b, rollback: auto}}, {Deletion}]");

        await Site.WaitForAsync(refused, "failed");
        (await Site.RunCliAsync("run", "show", $"{refused}")).ShouldMention("64 MiB ... irreversible: true");
        (await Site.RunOnWebAsync("ls /srv/needed")).ShouldBe("a.dump");
    }

    [Fact]
    public async Task UndoOfAPausedRun_GoesAheadOfTheRunsThatWaitForItsLock()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/queue; echo good >/srv/queue/a.conf; chown -R deploy /srv/queue");
        var paused = await Site.StartAsync("hosts: web-1\nsteps: [{command: sed -i s/good/bad/ /srv/queue/a.conf}, {command: test -e /srv/none}]");
        await Site.ApproveAsync(paused, "paused");
        var waiting = await Site.StartAsync("hosts: web-1\nsteps: [{command: cp /srv/queue/a.conf /srv/queue/seen, preview: none}]");
        await Site.WaitForAsync(waiting, "waiting_for_approval");
        await Site.ApproveWithoutWaitingAsync(waiting);

        var output = await Site.RunCliAsync("run", "undo", $"{paused}");

        output.ShouldContain($"run {paused} was cancelled");
        var undo = waiting + 1;
        await Site.WaitForAsync(undo, "waiting_for_approval");
        (await Site.RunCliAsync("run", "why", $"{waiting}")).ShouldContain($"run {undo}");
        await Site.ApproveAsync(undo, "completed");
        await Site.WaitForAsync(waiting, "completed");
        (await Site.RunOnWebAsync("cat /srv/queue/seen")).ShouldBe("good");
    }

    [Fact]
    public async Task MarkdownBlock_InAComputedDirectory_IsHeldToItsList_AndPassesOnItsVariables()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/found; cd /srv/found; touch old.tmp; chown -R deploy .");
        var run = await StartPageAsync("cd \"$(ls -d /srv/foun?)\"", "rm *.tmp\nleft=$(ls | wc -l)", "df . && test \"$left\" = 1");
        await Site.WaitForAsync(run, "waiting_for_approval");
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("/srv/found/old.tmp");

        await Site.RunOnWebAsync("touch /srv/found/late.tmp");
        await Site.ApproveAsync(run, "completed");

        (await Site.RunOnWebAsync("ls /srv/found")).ShouldBe("late.tmp");
    }

    [Fact]
    public async Task YamlLoops_ListTheirMatches_AndNestedStepsCanBeUndone()
    {
        const string List = "cd /srv/looped; grep -r . . | sort";
        await Site.RunOnWebAsync("mkdir -p /srv/looped/a /srv/looped/b; cd /srv/looped; echo old | tee a/conf b/conf; touch a/x.tmp b/y.tmp");
        var run = await Site.StartAsync("""
            hosts: web-1
            become: root
            steps:
              - {for_each: [a, b], command: "rm /srv/looped/{{item}}/*.tmp"}
              - for_each: [a, b]
                steps:
                  - {cwd: "/srv/looped/{{item}}", command: [sed, -i, s/old/new/, conf]}
                  - {command: [cp, "/srv/looped/{{item}}/conf", "/srv/looped/{{item}}.copy"]}
            """);
        await Site.WaitForAsync(run, "waiting_for_approval");
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("/srv/looped/b/y.tmp");

        await Site.ApproveAsync(run, "completed");
        (await Site.RunOnWebAsync(List)).Split("new").Length.ShouldBe(5);

        await Site.ApproveAsync(await Site.UndoAsync(run), "completed");
        (await Site.RunOnWebAsync(List)).ShouldBe("./a/conf:old\n./b/conf:old");
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task FullDisk_ChangeRunsUnsaved_OnlyUnderAnApprovalThatSaysSo(bool isMarkdown, bool fillsAfterRequest)
    {
        const string Edit = "sed -i s/old/new/ /srv/full/a.conf";
        const string Copies = "/var/tmp/cavra-saved-$(id -u deploy)";
        const string Fill = $"cat /dev/zero >{Copies}/filler 2>/dev/null || true";
        await Site.RunOnWebAsync($"""
            install -d -o deploy -m 700 {Copies}; mkdir -p /srv/full; echo mode=old >/srv/full/a.conf; chown -R deploy /srv/full
            mount -t tmpfs -o size=4m,mode=700,uid=$(id -u deploy) tmpfs {Copies}
            {(fillsAfterRequest ? "" : Fill)}
            """);
        try
        {
            var run = await (isMarkdown ? StartPageAsync(Edit) : Site.StartAsync($"hosts: web-1\nsteps: [{{command: {Edit}}}]"));
            await Site.WaitForAsync(run, "waiting_for_approval");
            if (fillsAfterRequest)
            {
                (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("can be undone");
                await Site.RunOnWebAsync(Fill);
                await Site.ApproveAsync(run, "waiting_for_approval");
                (await Site.RunOnWebAsync("cat /srv/full/a.conf")).ShouldBe("mode=old");
            }

            var review = await Site.RunCliAsync("approvals", $"{run}");
            review.ShouldMatch("no automatic undo.*(space|full)");
            review.ShouldNotContain("can be undone");
            await Site.ApproveAsync(run, "completed");
            (await Site.RunOnWebAsync("cat /srv/full/a.conf")).ShouldBe("mode=new");
        }
        finally
        {
            await Site.RunOnWebAsync($"umount {Copies}");
        }
    }

    [Fact]
    public async Task YamlDeletion_CannotBeSaved_SaysSoAndAsksOnce()
    {
        await Site.RunOnWebAsync("mkdir -p /srv/large; truncate -s 65M /srv/large/a.dump");
        var run = await Site.StartAsync("hosts: web-1\nbecome: root\nsteps: [{command: rm /srv/large/a.dump}]");
        await Site.WaitForAsync(run, "waiting_for_approval");

        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("no automatic undo");

        await Site.ApproveAsync(run, "completed");
        (await Site.RunOnWebAsync("ls /srv/large")).ShouldBeEmpty();
    }

    private async Task<long> StartPageAsync(params string[] blocks)
    {
        var id = $"rb-{Guid.NewGuid():N}";
        var file = Path.Combine(Site.Installation.Data.Root, $"{id}.md");
        var code = string.Concat(blocks.Select(block => $"```sh\n{block}\n```\n\n"));
        await File.WriteAllTextAsync(file, $"---\nrunbook: {{id: {id}, hosts: signed}}\n---\n# Clean up\n\n{code}");
        await Site.RunCliAsync("runbook", "apply", file);
        return await Site.Client.StartSessionAsync(id, id, "prod-standard");
    }
}
