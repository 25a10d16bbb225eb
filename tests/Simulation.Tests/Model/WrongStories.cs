namespace Cavra.Actors.Simulation.Model;

/// <summary>Creates common prefixes of invalid histories, and some complete invalid histories.</summary>
internal static class WrongStories
{
    internal static Story One() => new(Story.Steps(1));

    internal static Story Gated(string quorum = "1 of approver") => new(Story.Gated(1, quorum));

    internal static Story Ready() => One().Created().AssignedTo().Commit().Tell("preflight", "asg-1-1", "yes");

    internal static Story Offered() => One().Created().AssignedTo().Commit();

    internal static Story Waits(string quorum = "1 of approver") => Gated(quorum).Waiting().Stored(Gated(quorum).Task());

    internal static Story Failing(Story story) => story.Running().Tell("result", "asg-1-1/1/1", "bad 1").StepStarted().StepFailed();

    internal static Story Paused() =>
        One().Created().Commit().Answered(null).Ask("pause").Moved("session.paused", "queued", "paused", actor: "olga", detail: "why").Commit();

    internal static Story Cancelled(string? answer = null) =>
        One()
            .Created()
            .Commit()
            .Answered(null)
            .Ask("cancel")
            .Moved("session.cancelled", "queued", "cancelled", "cancelled_by_operator", actor: "olga", detail: "why")
            .Commit()
            .Answered(answer);

    internal static Story SecondOfTicket()
    {
        var story = One().Created().Commit();
        story.Model.Asks(new("create", "olga", 2) { Ticket = "INC-1" }, story.Plan);
        story.Model.Commits(
            2,
            [
                new(
                    1,
                    "session.created",
                    null,
                    System.Text.Json.JsonSerializer.SerializeToElement(
                        new
                        {
                            ticket_id = "INC-1",
                            requested_by = "olga",
                            step_count = 1,
                        }
                    ),
                    "olga",
                    story.Now
                ),
            ]
        );
        return story;
    }

    internal static Story AfterRefusal(int times)
    {
        var story = One().Created().AssignedTo().Commit();
        double[] waits = [5, 15, 45];
        for (var n = 1; n <= times; n++)
        {
            story.Tell("ack", $"asg-1-{n}", "no").Refused("refused", n).Commit();
            if (n < times) story.After(waits[n - 1]).AssignedTo(fence: n + 1).Commit();
        }

        return story;
    }

    internal static Story ResultTwice() =>
        new Story(Story.Steps(2)).Running().Tell("result", "asg-1-1/1/1", "good 0").StepStarted().StepCompleted().StepCompleted().Commit();

    internal static Story RollingBack(int[] order) => new Story(Story.Undoable(2)).Running()
        .Tell("result", "asg-1-1/1/1", "good 0").StepStarted().StepCompleted().Decided(2, "executing").Commit()
        .Tell("result", "asg-1-1/2/1", "bad 1").StepStarted(2).StepFailed(2).Undoing(order[0], order).Commit();

    internal static Story OverRoom()
    {
        var story = One();
        foreach (var session in (long[])[11, 12])
        {
            story.Model.Asks(new("create", "olga", session) { Ticket = $"INC-{session}" }, story.Plan);
            var json = System.Text.Json.JsonSerializer.SerializeToElement(
                new
                {
                    ticket_id = $"INC-{session}",
                    requested_by = "olga",
                    step_count = 1,
                }
            );
            var queued = System.Text.Json.JsonSerializer.SerializeToElement(new { to = "queued", give_up_at = story.At(1800) });
            var assigned = System.Text.Json.JsonSerializer.SerializeToElement(
                new
                {
                    from = "queued",
                    to = "assigning_worker",
                    worker_id = "w1",
                    assignment_id = $"asg-{session}-1",
                    attempt = 1,
                    ack_by = story.At(5),
                }
            );
            story.Model.Commits(
                session,
                [
                    new(1, "session.created", null, json, "olga", story.Now),
                    new(2, "session.queued", null, queued, "olga", story.Now),
                    new(3, "session.assigned", null, assigned, "system", story.Now),
                ]
            );
        }

        return story.Created().AssignedTo().Commit();
    }

    internal static Story RecentlyBad()
    {
        var story = One().After(100);
        story.Fleet.Stored("w1", "offline", registered: true, Story.Noon, story.Now.AddSeconds(-55), story.Now.AddSeconds(-55));
        story.Fleet.Heard("w1", story.Now);
        story.Fleet.Stored("w1", "idle", registered: true, Story.Noon, story.Now.AddSeconds(-50), story.Now.AddSeconds(-50));
        return story.Created().AssignedTo().Commit();
    }

    internal static Story ReadWrong()
    {
        var story = One().Running();
        story.Model.Reads(new() { Id = 1, State = "completed", LastEventSeq = 4, Steps = [], Approvals = [] });
        return story;
    }
}

/// <summary>Additional builder steps for invalid histories.</summary>
internal static class WrongSteps
{
    public static Story Refused(this Story story, string reason, int count = 1) => story.Event("session.assignment_failed", new
    {
        from = "assigning_worker",
        to = "queued",
        worker_id = "w1",
        assignment_id = $"asg-1-{count}",
        attempt = count,
        reason,
        retry_count = count,
        next_try_at = count == 3 ? null : story.At(count == 1 ? 5 : 15),
        give_up_at = count == 3 ? null : story.At(1800),
    });

    public static Story Retrying(this Story story, int attempt) =>
        story.Event(
            "execution.step.retrying",
            new
            {
                attempt,
                approval = "none",
                automatic = true,
                next_try_at = story.At(),
            },
            1
        );

    public static Story Lost(this Story story, string reason) =>
        story.Event(
            "worker.lost",
            new
            {
                worker_id = "w1",
                assignment_id = "asg-1-1",
                reason,
                fenced = true,
            },
            1
        );

    public static Story Voting(this Story story, string by, params string[] held) =>
        story.Ask("vote", by, c => c with { Step = 1, Approved = true, Held = held.Length == 0 ? ["approver"] : [.. held] });

    public static Story Voting(this Story story, string by, bool approved) =>
        story.Ask("vote", by, c => c with { Step = 1, Approved = approved, Held = ["approver"] });

    public static Story Notified(this Story story) =>
        story.Event(
            "approval.notified",
            new
            {
                approval_id = "appr-1-1",
                step_numbers = new[] { 1 },
                digest = "g1.1",
            },
            1
        );
}
