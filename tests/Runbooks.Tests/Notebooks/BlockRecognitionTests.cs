using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks.Notebooks;

namespace Cavra.Actors.Runbooks.Tests.Notebooks;

/// <summary>Tests that guided mode tells shell commands from SQL, configuration and comments.</summary>
public sealed class BlockRecognitionTests
{
    public static TheoryData<string> ForeignCode =>
    [
        "pool:\n  workers:\n    # reboot idle workers every night\n    nightly_restart: true",
        "# reboot idle workers every night\nnightly_restart: true",
        "# service settings\n# mount /data read-only\nport: 80",
        "# docker registry\n- name: a\n  url: b",
        "# /etc/app/app.yaml\n---\nport: 80",
        "steps:\n  - run: |\n      rm -rf /srv/cache\n      $ make install",
        "[pool]\n# kill idle workers\ntimeout = 5",
        "set statement_timeout to '2h';",
        "SET lock_timeout = '5s';\nALTER TABLE a ADD b int;",
        "set search_path=shop",
        "set global max_connections = 500",
        "select indexdef from pg_indexes where indexname = 'orders_day';",
        "select *\nfrom jobs\n\nwhere id = <id>",
        "-- find the blocker\nselect pg_cancel_backend(<pid>)",
        "# reboot is not needed\nupdate jobs\nset state = 'new';",
        "truncate jobs;",
        "kill 4711;",
        "begin;\ndelete from jobs;\ncommit;",
        "drop index concurrently orders_day",
        "reindex index concurrently orders_day;",
        "vacuum analyze jobs",
        "show max_connections",
        "show slave status\\G",
        "with old as (select 1) select * from old",
        "\\d+ orders",
        "mysql> stop slave;",
        "shop=# select count(*)\nshop-# from jobs;",
        "# select pg_reload_conf();",
    ];

    [Theory]
    [MemberData(nameof(ForeignCode))]
    public void Build_SqlOrConfigurationWithAnyLabel_IsNotOfferedToShell(string code)
    {
        foreach (var language in new[] { "", "text", "yaml", "sql", "sh", "bash", "console" })
            GetBlocks($"```{language}\n{code}\n```").ShouldAllBe(b => b.Shell == "sql", $"labeled '{language}'");
    }

    [Theory]
    [InlineData("shop=# select 1\nshop-# from t;\n n\n---\n 1\n(1 row)", "select 1\nfrom t;")]
    [InlineData("mysql> delete from t\n    -> where id = 1;\nQuery OK, 1 row affected", "delete from t\nwhere id = 1;")]
    [InlineData("shop=# delete from t\n\nwhere id = 1;\nDELETE 1", "delete from t\n\nwhere id = 1;")]
    [InlineData("\\x\nselect a, b from t;\n a | b\n---+---\n 1 | 2", "select a, b from t;")]
    public void Build_SqlTranscript_OffersWholeStatements(string code, string expected)
    {
        var block = GetBlocks($"```sql\n{code}\n```").ShouldHaveSingleItem();

        (block.Shell, block.Command).ShouldBe(("sql", expected));
    }

    [Theory]
    [InlineData("Run `select pg_reload_conf();` and then `set role admin`.")]
    [InlineData("```sql ignore\ntruncate jobs\n```")]
    [InlineData("```toml\n# reboot workers\n```")]
    [InlineData("```bash\n# your commands here\n```")]
    [InlineData("```\n# check disk space\n```")]
    [InlineData("```\n# output\nNAME   READY   STATUS\n```")]
    [InlineData("```\n# disk usage\nFilesystem  Size  Used\n```")]
    public void Build_TextThatResemblesCommand_IsNotOffered(string page) => GetBlocks(page).Select(b => b.Command).ShouldBeEmpty();

    [Theory]
    [InlineData("set -eu;\nuptime")]
    [InlineData("kill -HUP $pid;")]
    [InlineData("kill 4711")]
    [InlineData("truncate -s 0 /var/log/a.log;")]
    [InlineData("select x in a b; do break; done")]
    [InlineData("psql <<EOF\nset lock_timeout to '5s';\nselect 1;\nEOF")]
    [InlineData("psql -c \"\nselect 1;\n\"")]
    [InlineData("kubectl apply -f - <<EOF\n# reboot workers\nkind: Job\nEOF")]
    [InlineData("[ -f a ]")]
    [InlineData("# disk usage\npvs")]
    [InlineData("# replace <pid> below\ngcore <pid>")]
    public void Build_ShellThatResemblesOtherCode_IsOfferedUnchanged(string script) =>
        GetBlocks($"```bash\n{script}\n```").ShouldHaveSingleItem().Command.ShouldBe(script);

    [Theory]
    [InlineData("bash", "psql shop\nset statement_timeout to '2h';\nselect 1;", "psql shop", "SQL")]
    [InlineData("", "shop=# checkpoint;\n$ systemctl restart db", "systemctl restart db", "SQL")]
    [InlineData("yaml", "kubectl get cm a -o yaml\ndata:\n  run: |\n    rm -rf /srv", "kubectl get cm a -o yaml", "output")]
    [InlineData("", "$ psql shop\n$ set role admin;", "psql shop", "SQL")]
    [InlineData("", "# ceph osd out <id>\nmarked out osd.1", "ceph osd out <id>", "root prompt")]
    [InlineData("", "# sysctl vm.swappiness\nvm.swappiness = 60", "sysctl vm.swappiness", "root prompt")]
    [InlineData("", "# pg_ctlcluster 13 main restart", "pg_ctlcluster 13 main restart", "root prompt")]
    [InlineData("", "# gcore <pid>", "gcore <pid>", "root prompt")]
    [InlineData("bash", "# gcore 4711\nSaved corefile core.4711", "gcore 4711", "root prompt")]
    [InlineData("console", "# umount /mnt\n# xfs_repair /dev/sdb1\n# pvscan", "umount /mnt\nxfs_repair /dev/sdb1\npvscan", "root prompt")]
    [InlineData("sh", "# id app\n# jstack $PID > dump", "id app\njstack $PID > dump", "root prompt")]
    [InlineData("", "# pvs\n  PV    VG   Size", "pvs", "root prompt")]
    [InlineData("", "# systemd-analyze blame", "systemd-analyze blame", "root prompt")]
    [InlineData("", "# zpool status\n  pool: tank\n state: ONLINE", "zpool status", "root prompt")]
    [InlineData("", "# cat /etc/app.yaml\n# reboot workers\nport: 80", "cat /etc/app.yaml", "root prompt")]
    [InlineData("bash", "ls\u00A0-l /srv", "ls\u00A0-l /srv", "no-break space (U+00A0)")]
    [InlineData("bash", "grep \u201Ca b\u201D log", "grep \u201Ca b\u201D log", "curly quote (U+201C)")]
    [InlineData("bash", "ls \u2013l", "ls \u2013l", "typographic dash")]
    public void Build_CommandThatNeedsAttention_IsOfferedWithNote(string language, string code, string command, string note)
    {
        var block = GetBlocks($"```{language}\n{code}\n```").ShouldHaveSingleItem();

        block.Command.ShouldBe(command);
        block.Notes.ShouldContain(n => n.Contains(note, StringComparison.Ordinal));
    }

    [Fact]
    public void Build_TypographyInProse_HasNoNote() =>
        GetBlocks("```bash\n# the \u201Cold\u201D one\necho \"it\u2019s done \u2013 bye\"\n```").ShouldHaveSingleItem().Notes.ShouldBeEmpty();

    /// <summary>Allocations measure the work, because they do not depend on the machine's speed.</summary>
    [Theory]
    [InlineData("echo", " ")]
    [InlineData("a=1", " a=")]
    public void Build_ThousandsOfPlaceholders_NeedsLinearWork(string start, string separator)
    {
        long Measure(int count)
        {
            var page = $"```bash\n{start}{string.Concat(Enumerable.Range(0, count).Select(i => $"{separator}<p{i}>"))}\n```";
            var before = GC.GetAllocatedBytesForCurrentThread();
            GetBlocks(page).ShouldHaveSingleItem().Placeholders.Length.ShouldBe(count);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        Measure(6000).ShouldBeLessThan(6 * Measure(1500));
    }

    private static List<CommandBlock> GetBlocks(string page) =>
        [.. NotebookBuilder.Build(page, new(), new([])).Cells.Select(c => c.Block).OfType<CommandBlock>()];
}
