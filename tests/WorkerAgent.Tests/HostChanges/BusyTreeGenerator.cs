namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>What a job must do about the files that change while it waits for approval.</summary>
internal enum BusyJobKind
{
    /// <summary>It equals the plain run, and asks again only if its directory was replaced.</summary>
    Whole,

    /// <summary>It never asks again. It spares what was not shown, unless its list says that it includes later files.</summary>
    Dependent,

    /// <summary>It never asks again, and spares what was not shown.</summary>
    Cleanup,
}

/// <summary>Generates jobs on a directory, and what happens there during approval. All that is written then says <c>late</c>.</summary>
internal sealed class BusyTreeGenerator(Random random)
{
    internal const string Root = "/srv/busy";

    internal const string Setup = $"""
        rm -rf {Root}; mkdir {Root}; cd {Root}
        mkdir -p app/log app/cache/a/b app/spool/x/y new/log outside; ln -s ../outside app/shared
        for name in app/index app/a.tmp app/log/web.log app/log/web.log.1 app/cache/a/b/c.tmp new/index outside/data.tmp; do echo "$name" >$name; done
        """;

    internal const string Replacement = "mv app app.moved; cp -a app.moved app; echo late replacement >app/index";

    private static readonly string[] WholeChanges =
    [
        "rm -rf @/app", "rm -r @/app/", "cd @ && rm -rf app/log app/cache missing", "chown -R nobody @/app", "chmod -R go= @/app",
        "cd @/app && chgrp -R nogroup .", "cp -a @/app @/backup && rm -rf @/app", "mv @/app/ @/previous",
    ];

    private static readonly string[] Cleanups =
    [
        "rm -rf @/app/*", "rm -f @/app/log/*.log*", "cd @/app && rm -r ./*.tmp cache/*", "find @/app -type f -delete",
        "find @/app -mindepth 1 -delete", "find @/app -type d -empty -delete", "find @/app -name \"*.tmp\" -exec rm {} +",
        "find @/app -name cache -exec rm -rf {} \\;", "find @/app/log -exec rm -f {} +",
    ];

    private static readonly string[] Dependents = ["mv -T @/new @/app", "cp -rn @/new/. @/app", "rmdir @/app/log", "mv @/new @/app", "touch @/done"];

    private static readonly string[] Disturbances =
    [
        "echo late request >>app/log/web.log", "echo late upload >app/upload.tmp", "echo late entry >\"app/cache/a/it's new.tmp\"",
        "mv app/log/web.log app/log/web.log.1; echo late rotation >app/log/web.log", "rm -f app/a.tmp", "echo late job >app/spool/x/y/job",
        "echo late save >app/saved; mv app/saved app/index", "rm -r app/cache/a; ln -s ../../outside app/cache/a", "mkdir app/spool/z", Replacement,
    ];

    internal string[] CreateSteps(BusyJobKind kind)
    {
        if (kind == BusyJobKind.Cleanup)
            return [Pick(Cleanups) + Pick("", " && df @")];
        var first = Pick(kind == BusyJobKind.Whole ? WholeChanges : Cleanups);
        var next = Pick(Dependents);
        // Only a step that changes the same paths depends on an earlier step.
        return random.Next(3) == 0 && next.EndsWith("@/app", StringComparison.Ordinal) ? [first, next] : [first + Pick(" && ", "; ") + next];
    }

    internal string CreateDisturbance() => string.Join('\n', Disturbances.Where(_ => random.Next(5) == 0));

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];
}
