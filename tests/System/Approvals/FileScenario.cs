namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>Edits, copies, renames and deletes files, and restarts their service.</summary>
internal sealed class FileScenario : HostScenario
{
    private const string FailingRead = " && grep -q absent app.conf";

    internal FileScenario(int seed)
        : base(seed)
    {
        Setup.Add("""
            mkdir logs cache locked; chmod 555 locked; echo 1 >version; printf 'port=80\nmode=old\nworkers=2\n' >app.conf
            echo one >logs/a.log; echo two >logs/b.log; echo keep >logs/index; echo page >cache/page; echo first >notes; echo new >next.conf
            """);
        Setup.AddRange(PickSome(
            1, 4, "echo stale >app.conf.bak", "chmod 640 app.conf", "chmod 600 notes", "ln -s notes current", "echo older >notes.old",
            "echo hidden >logs/.c.log", "mv app.conf real.conf; ln -s real.conf app.conf", "echo mine >extra.conf; chmod 664 extra.conf"));
        Setup.Add(Restart);
        Lines.AddRange(PickSome(
            1, 3, "sed -i s/mode=old/mode=new/ app.conf", "cp app.conf app.conf.bak && echo debug=1 >>app.conf", "mv notes notes.old",
            "install -m 644 next.conf extra.conf", "ln -sfn next.conf current", "chmod 600 next.conf", "rm logs/*.log", "chmod -R o-r logs",
            "mkdir conf.d && echo a=1 >conf.d/a.conf", "cp -r logs logs.bak", "echo b=2 | tee extra.conf"));
        var hasIrreversibleLine = HasChance(25);
        if (hasIrreversibleLine)
            InsertAnywhere(Pick("rm -r cache", $"{Migrate} 0", $"{Migrate} 1"));
        AddEnding();
        if (HasChance(35))
            EarlyWrite = Pick("echo late=1 >>app.conf", "echo c >logs/c.log", "echo more >>logs/a.log", "echo newer >next.conf", "echo a >theirs");
        if (HasChance(40))
            LateWrite = Pick("echo later=1 >>app.conf", "echo b >theirs", "echo again >>notes", "echo theirs >>extra.conf");
        PickCaller(canRequireRollback: !hasIrreversibleLine);
    }

    internal override string Kind => "files";

    internal override Task<string> ReadStateAsync(ScenarioTargets targets, string site) => RunAsync(targets, site, $"""
        {ReadFiles}
        list -type d -printf '%p\ttype\tdirectory, mode %#m, owner %u:%g\n'
        {ReadService}
        """);

    internal override bool IsKeptByException(string statement, bool isLastStep, Snapshot before, Snapshot failed) =>
        statement.Contains("only the final read fails", StringComparison.Ordinal) && isLastStep
        && Lines[^1].EndsWith(FailingRead, StringComparison.Ordinal);

    private void AddEnding()
    {
        if (HasChance(30))
            Lines.AddRange([$"echo {Pick("2", "broken")} >version", Restart]);
        else if (HasChance(15))
            Lines.Add("echo done >report" + FailingRead);
        if (HasChance(30))
            InsertAnywhere(Pick(FailingCopy, $"echo half >half && {FailingCopy}", "echo half >half && cp version locked/version"));
    }
}
