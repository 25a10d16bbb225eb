using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.ApiHost.Workers.Polling;
using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Maps the worker protocol endpoints. They are available only on the worker port.</summary>
internal sealed class AgentRoutes(
    Registrations registrations, CompleteStep complete, AgentLeases leases, AgentSockets sockets, PolledChannels polls, AgentFiles files)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/agent").RequireAuthorization(AccessPolicies.Worker);
        group.Post(
            "/register",
            registrations.Register,
            new RouteDoc("Register or update the worker named in the client certificate")
            {
                Body = new("RegistrationRequest", static body => Registrations.Registration(body)),
                BodyExample = """{"capabilities":["shell"],"network_segment":"local","environments":["dev"],"max_concurrency":4}""",
                AnswerExample =
                    """{"worker_id":"local-1","state":"idle","heartbeat_interval_s":15,"offline_after_s":45,"lease_ms":5000,"channel":"/ws/agents/local-1"}""",
                Codes = [ApiError.WorkerMismatch],
            }
        );
        group.Post(
            "/heartbeat",
            registrations.Heartbeat,
            new RouteDoc("Send a heartbeat")
            {
                Body = new("HeartbeatRequest", static body => Registrations.Life(body)),
                BodyExample = """{"current_load":1,"sessions":[{"session_id":1,"assignment_id":"asg-1-1"}]}""",
                AnswerExample = """{"state":"idle","revoked":[],"may_start":true}""",
                Codes = [ApiError.WorkerNotRegistered, ApiError.WorkerMismatch],
            }
        );
        group.Post(
            "/{worker_id}/complete-step",
            complete.Handle,
            new RouteDoc("Report a step's result directly instead of over the worker's message channel")
            {
                Body = new("StepResult", FrameSchemas.Members<StepResultFrame>),
                BodyExample =
                    """{"session_id":1,"assignment_id":"asg-1-1","step_number":1,"attempt":1,"status":"succeeded","exit_code":0,"execution_ms":12,"idempotency_key":"asg-1-1:1:1"}""",
                AnswerExample = """{"accepted":true,"duplicate":false}""",
                Codes = [ApiError.StaleAssignment, ApiError.WorkerMismatch, ApiError.NotFound],
            }
        );
        group.Post(
            "/{worker_id}/credentials",
            leases.Lease,
            new RouteDoc("Get the credentials for the worker's current step. They are issued only once")
            {
                Body = new("LeaseRequest", static body => AgentLeases.Run(body)),
                BodyExample = """{"session_id":1,"assignment_id":"asg-1-1","step_number":1,"attempt":1}""",
                AnswerExample =
                    """{"leases":[{"lease_id":"asg-1-1/1/1/cred-x","credential_id":"cred-x","ttl_s":300,"source":"local","value":"Li4u"}]}""",
                Codes =
                [
                    ApiError.StaleAssignment,
                    ApiError.LeaseReplayed,
                    ApiError.CredentialError,
                    ApiError.UnknownCredential,
                    ApiError.CredentialScope,
                    ApiError.WorkerMismatch,
                    ApiError.NotFound,
                ],
            }
        );
        group.Post(
            "/{worker_id}/credentials/notes",
            leases.Note,
            new RouteDoc("Report status updates for credential leases")
            {
                AnswerExample = """{"accepted":true}""",
                Body = new("LeaseNews", static body => AgentLeases.News(body)),
                BodyExample =
                    """{"session_id":1,"assignment_id":"asg-1-1","step_number":1,"attempt":1,"notes":[{"lease_id":"asg-1-1/1/1/cred-x","news":"revoked"}]}""",
                Codes = [ApiError.WorkerMismatch],
            }
        );
        group.Post(
            "/{worker_id}/certificates",
            leases.Certify,
            new RouteDoc("Get SSH certificates for the worker's current step. The certificates can run only the approved script")
            {
                AnswerExample = """{"certificates":["ecdsa-sha2-nistp256-cert-v01@openssh.com AAAA"]}""",
                Body = new("CertificateRequest", static body => AgentLeases.Login(body)),
                Codes = [ApiError.StaleAssignment, ApiError.NoSuchHost, ApiError.CredentialError, ApiError.WorkerMismatch, ApiError.NotFound],
            }
        );
        group.Get(
            "/{worker_id}/sessions/{id}/files/{sha256}",
            files.Get,
            new RouteDoc("Download an input file for a run assigned to this worker")
            {
                AnswerType = "application/octet-stream",
                Codes = [ApiError.WorkerMismatch, ApiError.NotFound],
            }
        );
        group.Get(
            "/{worker_id}/sessions/{id}/kept-files",
            files.Room,
            new RouteDoc("Get the maximum size of the run's next artifact")
            {
                AnswerExample = """{"bytes":1073741824,"limit":"CAVRA_KEPT_FILES__FILE"}""",
                Codes = [ApiError.WorkerMismatch, ApiError.NotFound],
            }
        );
        group.Put(
            "/{worker_id}/sessions/{id}/kept-files/{sha256}",
            files.Keep,
            new RouteDoc("Upload up to 1 MiB of an artifact. Send an empty chunk to start the upload, and another to complete it after all bytes are stored")
            {
                BodyTypes = ["application/octet-stream"],
                Query =
                [
                    new("size", "The total file size in bytes", true, Field.Integer),
                    new("offset", "The offset of this chunk: the 'stored' value from the previous response", false, Field.Integer),
                ],
                AnswerExample = """{"stored":1048576,"whole":false}""",
                Codes = [ApiError.WorkerMismatch, ApiError.NotFound, ApiError.FileTooLarge, ApiError.FilesFull, ApiError.DigestMismatch],
            }
        );
        group.Post(
            "/{worker_id}/frames",
            polls.Handle,
            new RouteDoc("Exchange worker protocol messages by long polling")
            {
                Query =
                [
                    new("channel",
                        "The channel ID from the previous response. Omit it to open a new channel, which replaces the worker's existing one"),
                    new("since", "The 'next' value from the previous response. Sending it acknowledges the messages in that response", false,
                        Field.Integer),
                    new("wait", "Seconds to wait for a message, from 0 to 60. The server may respond sooner", false, Field.Integer),
                ],
                AnswerExample =
                    """{"channel":"9f84ad8971184f03a87fa4aa92214903","next":1,"frames":[{"type":"ack","message_id":"m-1","code":null}]}""",
                Codes =
                [
                    ApiError.ChannelClosed,
                    ApiError.WorkerNotRegistered,
                    ApiError.WorkerMismatch,
                    ApiError.Overloaded,
                    ApiError.MalformedBody,
                    ApiError.ValidationFailed,
                    ApiError.BodyTooLarge,
                    ApiError.UnsupportedMediaType,
                ],
            }
        );
        group.Post(
            "/{worker_id}/drain",
            registrations.Drain,
            new RouteDoc(
                "Drain the worker: finish current runs and accept no new ones"
            )
            { Answer = typeof(WorkerView), Codes = [ApiError.WorkerMismatch, ApiError.WorkerNotRegistered] }
        );
        group.Delete(
            "/{worker_id}",
            registrations.Unregister,
            new RouteDoc("Unregister")
            {
                Answer = typeof(WorkerView),
                Codes = [ApiError.WorkerMismatch, ApiError.WorkerHasSessions, ApiError.WorkerNotRegistered],
            }
        );
        routes
            .MapGroup("/ws/agents")
            .RequireAuthorization(AccessPolicies.Worker)
            .Get(
                "/{worker_id}",
                sockets.Handle,
                new RouteDoc("Exchange worker protocol messages over WebSocket")
                    { Status = 101, Codes = [ApiError.WorkerMismatch, ApiError.WorkerNotRegistered] }
            );
    }
}
