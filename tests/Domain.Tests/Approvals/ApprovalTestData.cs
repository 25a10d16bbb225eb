using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Approvals;

/// <summary>Builds approval tasks in known states, and the people who vote on them.</summary>
internal static class ApprovalTestData
{
    public static readonly DateTimeOffset T0 = new(2025, 11, 8, 13, 0, 0, TimeSpan.Zero);
    public static readonly DateTimeOffset Deadline = T0.AddMinutes(10);
    public static readonly Actor Ann = CreatePerson("ann", "approver", "sre");
    public static readonly Actor Bob = CreatePerson("bob", "approver", "sre");
    public static readonly Actor Requester = CreatePerson("olga", "operator", "approver", "sre");
    public static readonly Actor Outsider = CreatePerson("eve", "viewer");

    public static Actor CreatePerson(string name, params ImmutableArray<string> roles) => new() { Subject = name, Tenant = new("demo"), Roles = roles };

    public static ApprovalRequest CreateApprovalRequest(string quorum = "2 of sre") => new()
    {
        ApprovalId = ApprovalId.ForSession(new(7), 1),
        Session = new(7),
        Tenant = new("demo"),
        TicketId = "INC-1",
        RunbookId = "rb-a",
        Title = "A runbook",
        RequestedBy = "olga",
        Environment = TargetEnvironment.Prod,
        StepNumbers = [2],
        Commands = [new StepCommand { Argv = ["rm", "secret-name"] }],
        BlastRadius = BlastRadius.High,
        Quorum = quorum,
        Digest = "d1",
        RequestedAt = T0,
        ExpiresAt = Deadline,
        RemindAt = Deadline.AddMinutes(-2),
    };

    public static ApprovalBallot CreateBallot(Actor actor, bool approved = true, string? role = null, string? digest = null) =>
        new(actor, approved, null, role, digest, null);

    public static readonly Actor Admin = CreatePerson("ada", "admin");

    public static ApprovalBallot CreateBreakGlassBallot(Actor actor) => CreateBallot(actor) with { BreakGlass = "bg-1" };

    public static Approval? AfterCommands(this Approval? task, params ApprovalCommand[] commands)
    {
        foreach (var command in commands) task = ApprovalMachine.ApplyEvents(task, ApprovalMachine.HandleCommand(task, command).Events);
        return task;
    }

    public static ApprovalDecision DecideOn(this Approval? task, ApprovalCommand command) => ApprovalMachine.HandleCommand(task, command);

    public static Approval CreateOpenApproval(string quorum = "2 of sre") =>
        ((Approval?)null).AfterCommands(new ApprovalCommand.Open(CreateApprovalRequest(quorum), T0))!;

    public static ImmutableArray<(string Name, Approval? Task)> Situations { get; } =
    [
        ("never opened", null),
        ("pending", ApprovalMachine.ApplyEvent(null, new ApprovalEvent.Opened(CreateApprovalRequest()))),
        ("notified", CreateOpenApproval()),
        ("notified, one vote of two", CreateOpenApproval().AfterCommands(new ApprovalCommand.Vote(CreateBallot(Bob), T0))),
        ("approved", CreateOpenApproval("1 of sre").AfterCommands(new ApprovalCommand.Vote(CreateBallot(Bob), T0))),
        ("rejected", CreateOpenApproval().AfterCommands(new ApprovalCommand.Vote(CreateBallot(Bob, false), T0))),
        ("expired, sla", CreateOpenApproval().AfterCommands(new ApprovalCommand.Tick(Deadline))),
        ("expired, voided", CreateOpenApproval().AfterCommands(new ApprovalCommand.Void("the session ended", T0))),
    ];
}
